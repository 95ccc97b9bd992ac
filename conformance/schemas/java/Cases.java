import com.amazonaws.services.schemaregistry.common.configs.GlueSchemaRegistryConfiguration;
import com.amazonaws.services.schemaregistry.serializers.SerializationDataEncoder;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.apicurio.registry.resolver.strategy.ArtifactReference;
import io.apicurio.registry.serde.DefaultIdHandler;
import io.apicurio.registry.serde.headers.DefaultHeadersHandler;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.apache.avro.Conversions;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.file.DataFileWriter;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.message.BinaryMessageEncoder;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * Prints records that Avro's, Glue's and Apicurio's own classes wrote, one JSON object on each line.
 * Avro parses each schema as it does in Schema Registry, so every case is one that a registry accepts.
 */
public class Cases {
    static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] args) throws Exception {
        decimals();
        attributes();
        references();
        framings();
    }

    static void decimals() throws Exception {
        String oracle = "{'type':'bytes','logicalType':'decimal','precision':64,'scale':127}";
        avro("null beside a scale above the precision", "{'f':null}", s -> record(s, (Object) null), field("['null'," + oracle + "]"));
        avro("scale above the precision", "{'f':7." + "0".repeat(127) + "}", s -> record(s, unscaled("7", 127)), field(oracle));
        avro("no precision", "{'f':-1.25}", s -> record(s, unscaled("-1.25", 2)), field("{'type':'bytes','logicalType':'decimal','scale':2}"));
        avro("no scale", "{'f':5}", s -> record(s, unscaled("5", 0)), field("{'type':'bytes','logicalType':'decimal','precision':0}"));
        avro("negative scale", "{'f':1200}", s -> record(s, unscaled("1200", -2)), field("{'type':'bytes','logicalType':'decimal','precision':4,'scale':-2}"));
        avro("numbers in quotes", "{'f':1.25}", s -> record(s, unscaled("1.25", 2)), field("{'type':'bytes','logicalType':'decimal','precision':'4','scale':'2'}"));
        avro("a scale that is no number", "{'f':'fQ=='}", s -> record(s, unscaled("1.25", 2)), field("{'type':'bytes','logicalType':'decimal','scale':'x'}"));
        avro("a fixed that is too small", "{'f':1.25}", s -> record(s, new GenericData.Fixed(typeOfField(s), new byte[] {125})),
            field("{'type':'fixed','name':'D','size':1,'logicalType':'decimal','precision':20,'scale':2}"));
        avro("big-decimal", "{'f':-123456789012345678901.234}",
            s -> record(s, new Conversions.BigDecimalConversion().toBytes(new BigDecimal("-123456789012345678901.234"), typeOfField(s), typeOfField(s).getLogicalType())),
            field("{'type':'bytes','logicalType':'big-decimal'}"));
    }

    static void attributes() throws Exception {
        avro("null namespace and upper-case order", "{'f':1}", s -> record(s, 1),
            "{'type':'record','name':'R','namespace':null,'doc':null,'fields':[{'name':'f','type':'int','order':'IGNORE','doc':7}]}");
        avro("a logical type on the wrong type", "{'f':5}", s -> record(s, 5), field("{'type':'int','logicalType':'timestamp-millis'}"));
        avro("a decimal on a string", "{'f':'1.5'}", s -> record(s, "1.5"), field("{'type':'string','logicalType':'decimal','precision':2,'scale':1}"));
        avro("a logical type that is no string", "{'f':5}", s -> record(s, 5L), field("{'type':'long','logicalType':3}"));
        avro("comments", "{'f':1}", s -> record(s, 1), "// one\n{'type':'record','name':'R','doc':'http://x/*', /* two */ 'fields':[{'name':'f','type':'int'}]}");
        avro("a type that is used before its definition", "{'f':'A','g':'A'}",
            s -> record(s, symbol(typeOfField(s)), symbol(typeOfField(s))),
            "{'type':'record','name':'a.R','fields':[{'name':'f','type':'E'},{'name':'g','type':{'type':'enum','name':'E','symbols':['A']}}]}");
    }

    static void references() throws Exception {
        String money = "{'type':'record','name':'Money','fields':[{'name':'cents','type':'long'}]}";
        String event = "{'type':'record','name':'%s','namespace':'shop','fields':[{'name':'f','type':" + money + "}]}";
        avro("two references define the same type", "{'f':{'cents':9}}",
            s -> record(s.getTypes().get(1), record(typeOfField(s.getTypes().get(1)), 9L)),
            event.formatted("Paid"), event.formatted("Refunded"), "['shop.Paid','shop.Refunded']");
        avro("a reference without a namespace", "{'f':{'cents':9}}", s -> record(s, record(typeOfField(s), 9L)),
            money, "{'type':'record','name':'shop.R','fields':[{'name':'f','type':'Money'}]}");
    }

    static void framings() throws Exception {
        Schema schema = new Schema.Parser().parse(quoted(field("'int'")));
        GenericData.Record datum = record(schema, 1);
        byte[] payload = encode(schema, datum);
        for (String compression : List.of("NONE", "ZLIB")) {
            var config = new GlueSchemaRegistryConfiguration(Map.of("region", "none", "compression", compression));
            UUID version = UUID.fromString("b7b4a7f0-9c96-4e4a-a687-fb5de9ef0c63");
            framing("AWS Glue", "compression " + compression, new SerializationDataEncoder(config).write(payload, version), Map.of());
        }

        ArtifactReference reference = ArtifactReference.builder().globalId(1L).contentId(1L).build();
        var out = new ByteArrayOutputStream();
        out.write(0);
        new DefaultIdHandler().writeId(reference, out);
        out.write(payload);
        framing("Apicurio", "id of eight bytes", out.toByteArray(), Map.of());
        for (String id : List.of("globalId", "contentId")) {
            var handler = new DefaultHeadersHandler();
            handler.configure(Map.of("apicurio.registry.use-id", id), false);
            var headers = new RecordHeaders();
            handler.writeHeaders(headers, reference);
            Map<String, byte[]> written = new TreeMap<>();
            headers.forEach(h -> written.put(h.key(), h.value()));
            framing("Apicurio", id + " in a header", payload, written);
        }

        out.reset();
        new BinaryMessageEncoder<>(GenericData.get(), schema).encode(datum, out);
        framing("Avro single-object", "with a fingerprint", out.toByteArray(), Map.of());
        out.reset();
        try (var file = new DataFileWriter<>(new GenericDatumWriter<>(schema))) {
            file.create(schema, out, new byte[16]).append(datum);
        }
        framing("Avro container file", "with one record", out.toByteArray(), Map.of());
    }

    /** The last schema is the record's own, and those before it are its references. */
    static void avro(String name, String want, Function<Schema, Object> datum, String... schemas) throws Exception {
        Schema.Parser parser = new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
        List<String> texts = new ArrayList<>();
        Schema schema = null;
        for (String text : schemas) {
            texts.add(quoted(text));
            schema = parser.parse(quoted(text));
        }
        print(Map.of("name", name, "schemas", texts, "value", encode(schema, datum.apply(schema)), "want", quoted(want)));
    }

    static void framing(String framing, String variant, byte[] value, Map<String, byte[]> headers) throws Exception {
        print(Map.of("name", framing + ", " + variant, "framing", framing, "value", value, "headers", headers));
    }

    static void print(Map<String, Object> line) throws Exception {
        System.out.println(JSON.writeValueAsString(new TreeMap<>(line)));
    }

    static byte[] encode(Schema schema, Object datum) throws Exception {
        var out = new ByteArrayOutputStream();
        BinaryEncoder encoder = EncoderFactory.get().directBinaryEncoder(out, null);
        new GenericDatumWriter<>(schema).write(datum, encoder);
        return out.toByteArray();
    }

    static GenericData.Record record(Schema schema, Object... values) {
        var record = new GenericData.Record(schema);
        for (int i = 0; i < values.length; i++) {
            record.put(i, values[i]);
        }
        return record;
    }

    static ByteBuffer unscaled(String number, int scale) {
        return ByteBuffer.wrap(new BigDecimal(number).setScale(scale).unscaledValue().toByteArray());
    }

    static Object symbol(Schema schema) {
        return new GenericData.EnumSymbol(schema, "A");
    }

    static Schema typeOfField(Schema record) {
        return record.getField("f").schema();
    }

    static String field(String type) {
        return "{'type':'record','name':'R','fields':[{'name':'f','type':" + type + "}]}";
    }

    static String quoted(String json) {
        return json.replace('\'', '"');
    }
}
