using Avro;
using Avro.Generic;
using Avro.IO;

namespace StreamCoord.Schemas.Tests.Avro;

/// <summary>The independent implementation that the tests compare with.</summary>
internal static class ApacheAvro
{
    /// <summary>Reads a value and writes it again with the reader's schema. Returns null if it cannot be read.</summary>
    public static byte[]? Rewrite(string reader, string writer, byte[] payload)
    {
        Schema readerSchema = Schema.Parse(reader);
        Schema writerSchema = Schema.Parse(writer);
        using var input = new MemoryStream(payload);
        object value;
        try
        {
            value = new GenericReader<object>(writerSchema, readerSchema).Read(null!, new BinaryDecoder(input));
        }
        catch (AvroException)
        {
            return null;
        }

        using var output = new MemoryStream();
        new GenericWriter<object>(readerSchema).Write(value, new BinaryEncoder(output));
        return output.ToArray();
    }
}
