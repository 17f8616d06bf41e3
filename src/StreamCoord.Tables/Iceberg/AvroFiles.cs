using Avro;
using Avro.File;
using Avro.Generic;
using Avro.IO;

namespace StreamCoord.Tables.Iceberg;

/// <summary>Writes and reads Avro container files, whose records the caller encodes field by field.</summary>
internal static class AvroFiles
{
    public static byte[] Write<T>(
        string schema,
        IEnumerable<(string Key, string Value)> header,
        IEnumerable<T> items,
        Action<T, Encoder> write
    )
    {
        using var stream = new MemoryStream();
        using (
            IFileWriter<T> file = DataFileWriter<T>.OpenWriter(new Writer<T>(schema, write), stream, Codec.CreateCodec(Codec.Type.Deflate))
        )
        {
            foreach ((string key, string value) in header)
            {
                file.SetMeta(key, value);
            }
            foreach (T item in items)
            {
                file.Append(item);
            }
        }
        return stream.ToArray();
    }

    /// <exception cref="AvroException">The file is damaged.</exception>
    public static List<T> Read<T>(byte[] content, Func<Decoder, RecordSchema, T> read)
    {
        using IFileReader<T> file = DataFileReader<T>.OpenReader(new MemoryStream(content), null, (schema, _) =>
            new Reader<T>(schema, read)
        );
        return [.. file.NextEntries];
    }

    // The library would print a parsed schema without "logicalType": "map", which PyIceberg and Polars need. It writes the text of the
    // writer's schema into the header, and uses the schema for nothing else.
    private sealed class LiteralSchema(string text) : Schema(Type.Record, null)
    {
        public override string Name => nameof(LiteralSchema);

        public override string ToString() => text;
    }

    private sealed class Writer<T>(string schema, Action<T, Encoder> write) : DatumWriter<T>
    {
        public Schema Schema { get; } = new LiteralSchema(schema);

        public void Write(T datum, Encoder encoder) => write(datum, encoder);
    }

    private sealed class Reader<T>(Schema schema, Func<Decoder, RecordSchema, T> read) : DatumReader<T>
    {
        public Schema ReaderSchema => schema;

        public Schema WriterSchema => schema;

        public T Read(T reuse, Decoder decoder) => read(decoder, (RecordSchema)schema);
    }
}
