package suite;

import java.io.File;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.Map;
import org.apache.kafka.common.config.types.Password;

/** Converts JKS files and encrypted PEM keys to PKCS #12, as a node asks its operator to do. */
public final class Stores {
    private static final KeyPair[] KEYS = new KeyPair[16]; // more than one test uses
    private static int drawn;

    private Stores() { }

    /** Returns a short key pair, which an earlier test may have used. */
    public static synchronized KeyPair rsa() throws NoSuchAlgorithmException {
        int next = drawn++ % KEYS.length;
        if (KEYS[next] == null) {
            var generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(1024);
            KEYS[next] = generator.generateKeyPair();
        }
        return KEYS[next];
    }

    static void convert(Map<String, String> keys, Node node) throws Exception {
        Map<String, String> given = Map.copyOf(keys);
        for (String key : given.keySet()) {
            String store = key.replaceAll("\\.(location|key)$", "");
            String keyPassword = store.replace("keystore", "key.password");
            boolean file = key.endsWith("store.location") && new File(given.get(key)).exists();
            if (file && inherited(given, store + ".type", "JKS").equals("JKS")
                && !DynamicConfigs.isPkcs12(given.get(key))) {
                String password = inherited(given, store + ".password", "");
                KeyStore old = KeyStore.getInstance(new File(keys.get(key)), password.toCharArray());
                write(keys, store, old, inherited(given, keyPassword, password), node);
            } else if (key.endsWith("ssl.keystore.key") && keys.containsKey(keyPassword)) {
                String password = keys.get(keyPassword);
                KeyStore old = pem(keys.remove(store + ".certificate.chain"), keys.remove(key), password);
                write(keys, store, old, password, node);
            }
        }
    }

    /** A listener's setting defaults to that of the node. */
    private static String inherited(Map<String, String> keys, String key, String otherwise) {
        return keys.getOrDefault(key, keys.getOrDefault(key.replaceAll("^listener\\.name\\.[^.]+\\.", ""), otherwise));
    }

    private static KeyStore pem(String chain, String key, String password) throws Exception {
        var make = Class.forName("org.apache.kafka.common.security.ssl.DefaultSslEngineFactory$PemStore")
            .getDeclaredConstructor(Password.class, Password.class, Password.class);
        make.setAccessible(true);
        Object store = make.newInstance(new Password(chain), new Password(key), new Password(password));
        var get = store.getClass().getDeclaredMethod("get");
        get.setAccessible(true);
        return (KeyStore) get.invoke(store);
    }

    private static void write(Map<String, String> keys, String store, KeyStore old, String password, Node node)
            throws Exception {
        char[] secret = password.toCharArray();
        KeyStore made = KeyStore.getInstance("PKCS12");
        made.load(null, null);
        for (String alias : Collections.list(old.aliases())) {
            if (old.isKeyEntry(alias)) {
                made.setKeyEntry(alias, old.getKey(alias, secret), secret, old.getCertificateChain(alias));
            } else {
                made.setCertificateEntry(alias, old.getCertificate(alias));
            }
        }
        Path file = node.file("." + store + ".p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            made.store(out, secret);
        }
        keys.putAll(Map.of(store + ".location", file.toString(), store + ".type", "PKCS12",
            store + ".password", password));
    }
}
