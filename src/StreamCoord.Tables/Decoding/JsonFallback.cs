using System.Text.Encodings.Web;
using System.Text.Json;
using StreamCoord.Records;

namespace StreamCoord.Tables.Decoding;

/// <summary>Collects the JSON text of one value that has no columns of its own.</summary>
internal sealed class JsonFallback : IDisposable
{
    private readonly PooledBuffer _text = new();

    public JsonFallback() => Writer = new Utf8JsonWriter(_text, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public Utf8JsonWriter Writer { get; }

    public ReadOnlySpan<byte> Finish()
    {
        Writer.Flush();
        return _text.WrittenSpan;
    }

    public void Dispose()
    {
        Writer.Dispose();
        _text.Dispose();
    }
}
