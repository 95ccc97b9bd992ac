package org.apache.kafka.common.utils;

/** Kafka 4.4 has moved this class. The file connectors of 4.1 still ask it for their version. */
public class AppInfoParser {
    public static String getVersion() { return "4.1.0"; }
}
