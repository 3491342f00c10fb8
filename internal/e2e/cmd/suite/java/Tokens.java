package suite;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/** An OAuth identity provider. Kafka's tests use unsigned tokens, which a node rejects. */
public final class Tokens {
    private static final Pattern SUBJECT = Pattern.compile("unsecuredLoginStringClaim_sub=\"([^\"]*)\"");
    private static final String MODULE = "oauthbearer.sasl.jaas.config";
    private static RsaJsonWebKey key;

    private Tokens() { }

    private static synchronized RsaJsonWebKey key() throws JoseException {
        if (key == null) {
            key = RsaJwkGenerator.generateJwk(2048);
            key.setKeyId("suite");
        }
        return key;
    }

    /** Returns a signed token with the claims of an unsigned one. */
    public static String signed(String unsigned) throws JoseException {
        return sign(new String(Base64.getUrlDecoder().decode(unsigned.split("\\.")[1]), StandardCharsets.UTF_8));
    }

    private static String sign(String claims) throws JoseException {
        var token = new JsonWebSignature();
        token.setPayload(claims);
        token.setAlgorithmHeaderValue("RS256");
        token.setKeyIdHeaderValue(key().getKeyId());
        token.setKey(key().getPrivateKey());
        return token.getCompactSerialization();
    }

    /** Gives each listener that has the unsecured login module the public key, and a token for the node. */
    static void configure(Map<String, String> keys, Node node) throws Exception {
        for (String name : List.copyOf(keys.keySet())) {
            var subject = SUBJECT.matcher(keys.get(name));
            if (!name.endsWith(MODULE) || !subject.find()) {
                continue;
            }
            var claims = new JwtClaims();
            claims.setSubject(subject.group(1));
            claims.setIssuedAtToNow();
            claims.setExpirationTimeMinutesInTheFuture(60);
            String listener = name.substring(0, name.length() - MODULE.length());
            keys.put(listener + "sasl.oauthbearer.jwks.endpoint.url",
                "file:" + Files.writeString(node.file(".jwks"), new JsonWebKeySet(key()).toJson()));
            keys.put(listener + "sasl.oauthbearer.allow.unverified.issuer", "true"); // the tests' tokens have none
            keys.put(listener + "sasl.oauthbearer.token.endpoint.url",
                "file:" + Files.writeString(node.file("." + listener + "token"), sign(claims.toJson())));
        }
    }
}
