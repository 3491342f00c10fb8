package suite;

import java.lang.reflect.Method;
import java.util.Map;
import javassist.util.proxy.Proxy;
import javassist.util.proxy.ProxyFactory;
import org.objenesis.ObjenesisStd;

/** Creates uninitialized instances of Kafka's classes, on which only the stubbed methods work. */
final class Hollow {
    interface Answer {
        Object to(Object[] args) throws Exception;
    }

    interface Handler {
        Object call(Method method, Object[] args) throws Exception;
    }

    private static final ClassValue<Class<?>> SUBCLASSES = new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
            var factory = new ProxyFactory();
            if (type.isInterface()) {
                factory.setInterfaces(new Class<?>[] {type});
            } else {
                factory.setSuperclass(type);
            }
            factory.setFilter(method -> method.getDeclaringClass() != Object.class);
            return factory.createClass();
        }
    };

    private Hollow() { }

    static <T> T of(Class<T> type, Map<String, Answer> answers) {
        return handled(type, (method, args) -> {
            Answer answer = answers.get(method.getName());
            if (answer == null) {
                throw new ReachesIntoKafka(type.getSimpleName() + "." + method.getName());
            }
            return answer.to(args);
        });
    }

    static <T> T handled(Class<T> type, Handler handler) {
        Object made = new ObjenesisStd(false).newInstance(SUBCLASSES.get(type));
        ((Proxy) made).setHandler((self, method, original, args) -> handler.call(method, args));
        return type.cast(made);
    }
}
