import java.io.IOException;
import java.util.Map;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;

/**
 * Decodes the Avro records of one flat schema, which the property "schema" holds. Kafka has no Avro converter. This one
 * makes no registry lookups and reuses its objects, so that it adds little to the measured cost of the sink.
 */
public class AvroConverter implements Converter {
    private static final int PREFIX_BYTES = 5; // the magic byte and the schema ID

    private GenericDatumReader<GenericRecord> reader;
    private Schema schema;
    private BinaryDecoder decoder;
    private GenericRecord record;

    @Override
    public void configure(Map<String, ?> properties, boolean isKey) {
        var avro = new org.apache.avro.Schema.Parser().parse((String) properties.get("schema"));
        reader = new GenericDatumReader<>(avro, avro, new GenericData().setFastReaderEnabled(true));
        SchemaBuilder builder = SchemaBuilder.struct();
        for (var field : avro.getFields()) {
            builder.field(field.name(), switch (field.schema().getType()) {
                case LONG -> Schema.INT64_SCHEMA;
                case DOUBLE -> Schema.FLOAT64_SCHEMA;
                case STRING -> Schema.STRING_SCHEMA;
                default -> throw new DataException("unsupported type of the field " + field);
            });
        }
        schema = builder.build();
    }

    @Override
    public SchemaAndValue toConnectData(String topic, byte[] value) {
        decoder = DecoderFactory.get().binaryDecoder(value, PREFIX_BYTES, value.length - PREFIX_BYTES, decoder);
        try {
            record = reader.read(record, decoder);
        } catch (IOException e) {
            throw new DataException(e);
        }
        Struct struct = new Struct(schema);
        for (Field field : schema.fields()) {
            Object decoded = record.get(field.index());
            struct.put(field, decoded instanceof CharSequence ? decoded.toString() : decoded);
        }
        return new SchemaAndValue(schema, struct);
    }

    @Override
    public byte[] fromConnectData(String topic, Schema schema, Object value) {
        throw new UnsupportedOperationException("this converter only decodes");
    }
}
