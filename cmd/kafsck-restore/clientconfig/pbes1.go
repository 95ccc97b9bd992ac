package clientconfig

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha1"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
	"unicode/utf16"

	"github.com/youmark/pkcs8"
)

// The encryption schemes of PKCS #8 keys. Kafka on Java 17 reads only the schemes older than PBES2, and the library
// reads only PBES2.
const (
	pbes2       = "1.2.840.113549.1.5.13"
	pbeMD5DES   = "1.2.840.113549.1.5.3"
	pbeSHA1RC4  = "1.2.840.113549.1.12.1.1"
	pbeSHA1RC40 = "1.2.840.113549.1.12.1.2"
	pbeSHA1DES3 = "1.2.840.113549.1.12.1.3"
)

// maxIterations is the limit that Java has for key stores.
const maxIterations = 5_000_000

// decryptKey reads an "ENCRYPTED PRIVATE KEY".
func decryptKey(der []byte, password string) (any, error) {
	var info struct {
		Scheme pkix.AlgorithmIdentifier
		Data   []byte
	}
	if _, err := asn1.Unmarshal(der, &info); err != nil {
		return nil, errKey
	}
	scheme := info.Scheme.Algorithm.String()
	if scheme == pbes2 {
		key, err := pkcs8.ParsePKCS8PrivateKey(der, []byte(password))
		if err != nil {
			return nil, errKeyPassword
		}
		return key, nil
	}
	var p pbeParameters
	if _, err := asn1.Unmarshal(info.Scheme.Parameters.FullBytes, &p); err != nil || len(p.Salt) == 0 || p.Iterations < 1 || p.Iterations > maxIterations {
		return nil, errKey
	}
	if err := p.decrypt(scheme, password, info.Data); err != nil {
		return nil, err
	}
	key, err := parseKey(info.Data) // parseKey ignores the padding after the key
	if err != nil {
		return nil, errKeyPassword
	}
	return key, nil
}

type pbeParameters struct {
	Salt       []byte
	Iterations int
}

// decrypt works in place. The ciphers fail only for keys of a wrong length.
func (p pbeParameters) decrypt(scheme, password string, data []byte) error {
	const forKey, forIV = 1, 2
	var block cipher.Block
	var iv []byte
	switch scheme {
	case pbeSHA1RC4, pbeSHA1RC40:
		stream, _ := rc4.NewCipher(p.derive(forKey, password, map[string]int{pbeSHA1RC4: 16, pbeSHA1RC40: 5}[scheme]))
		stream.XORKeyStream(data, data)
		return nil
	case pbeSHA1DES3:
		block, _ = des.NewTripleDESCipher(p.derive(forKey, password, 24))
		iv = p.derive(forIV, password, des.BlockSize)
	case pbeMD5DES: // RFC 8018, section 5.1
		sum := md5.Sum(append([]byte(password), p.Salt...))
		for range p.Iterations - 1 {
			sum = md5.Sum(sum[:])
		}
		block, _ = des.NewCipher(sum[:8])
		iv = sum[8:]
	default:
		return errors.New("the private key is encrypted with RC2 or another cipher that is not supported. Convert a copy, and add the certificates to it: " +
			"openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -provider legacy -provider default -in KEY.pem -out COPY.pem (before OpenSSL 3, without -provider)")
	}
	if len(data)%des.BlockSize != 0 {
		return errKey
	}
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(data, data)
	return nil
}

// derive is the key derivation of RFC 7292, appendix B.2, with SHA-1.
func (p pbeParameters) derive(purpose byte, password string, size int) (out []byte) {
	const block = sha1.BlockSize
	fill := func(b []byte) []byte { return bytes.Repeat(b, block+1)[:(len(b)+block-1)/block*block] }
	wide, _ := binary.Append(nil, binary.BigEndian, append(utf16.Encode([]rune(password)), 0))
	input := slices.Concat(fill(p.Salt), fill(wide))
	for len(out) < size {
		sum := sha1.Sum(slices.Concat(fill([]byte{purpose}), input))
		for range p.Iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		out = append(out, sum[:]...)
		addend := fill(sum[:])
		for part := range slices.Chunk(input, block) {
			carry := 1
			for i := block - 1; i >= 0; i-- {
				carry += int(part[i]) + int(addend[i])
				part[i], carry = byte(carry), carry>>8
			}
		}
	}
	return out[:size]
}
