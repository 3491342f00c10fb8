package odradek.test;

/** The broker could not do what it was asked. */
public class OdradekException extends RuntimeException {
    private static final long serialVersionUID = 1;

    OdradekException(String why) {
        super(why);
    }

    /** ODRADEKTEST_BOOTSTRAP names another broker, which cannot be broken. */
    public static final class NeedsFaults extends OdradekException {
        private static final long serialVersionUID = 1;

        NeedsFaults(String why) {
            super(why);
        }
    }
}
