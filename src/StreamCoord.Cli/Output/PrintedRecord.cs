using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Records;

namespace StreamCoord.Cli.Output;

/// <summary>
/// What can be printed of a <see cref="WholeRecord"/>. One instance reads millions of them in turn, without creating that model for each.
/// Not thread-safe.
/// </summary>
internal sealed class PrintedRecord : IDisposable
{
    public string Topic { get; set; } = "";

    public int Partition { get; private set; }

    public long Offset { get; private set; }

    public long TimestampMs { get; private set; }

    /// <summary>One of <see cref="TransactionMarks"/>, if the record is not committed.</summary>
    public string? Transaction { get; private set; }

    public PrintedPart Key { get; } = new();

    public PrintedPart Value { get; } = new();

    public IReadOnlyList<HeaderData> Headers { get; private set; } = [];

    /// <summary>Reads the object at whose start the reader is.</summary>
    public void Read(ref Utf8JsonReader json)
    {
        (Transaction, Headers) = (null, []);
        Key.Borrow(null);
        Value.Borrow(null);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            ReadOnlySpan<byte> name = json.ValueSpan;
            json.Read();
            if (name.StartsWith("value"u8))
            {
                Value.Read(name["value".Length..], ref json);
            }
            else if (name.StartsWith("key"u8))
            {
                Key.Read(name["key".Length..], ref json);
            }
            else
            {
                ReadOther(name, ref json);
            }
        }
    }

    /// <summary>Borrows the record's memory.</summary>
    public void Read(int partition, in RecordSlice record)
    {
        (Partition, Offset, TimestampMs, Transaction, Headers) = (partition, record.Offset.Value, record.TimestampMs, null, []);
        Key.Borrow(record.Key);
        Value.Borrow(record.Value);
        if (record.HeaderCount > 0)
        {
            List<HeaderData> headers = [];
            foreach (RecordHeaderView header in record.Headers)
            {
                headers.Add(header.Value.IsNull ? new(header.Name) : new(header.Name, ValueBase64: header.Value.Span.ToArray()));
            }
            Headers = headers;
        }
    }

    public void Dispose()
    {
        Key.Dispose();
        Value.Dispose();
    }

    private void ReadOther(ReadOnlySpan<byte> name, ref Utf8JsonReader json)
    {
        if (name.SequenceEqual("partition"u8))
        {
            Partition = json.GetInt32();
        }
        else if (name.SequenceEqual("offset"u8))
        {
            Offset = json.GetInt64();
        }
        else if (name.SequenceEqual("timestamp"u8))
        {
            TimestampMs = json.GetInt64();
        }
        else if (name.SequenceEqual("headers"u8))
        {
            List<HeaderData>? headers = null;
            while (json.Read() && json.TokenType == JsonTokenType.StartObject)
            {
                Headers = headers ??= [];
                headers.Add(JsonSerializer.Deserialize(ref json, ApiJson.Of<HeaderData>())!);
            }
        }
        else if (name.SequenceEqual("topic"u8))
        {
            Topic = json.ValueTextEquals(Topic) ? Topic : json.GetString()!;
        }
        else if (name.SequenceEqual("transaction"u8))
        {
            Transaction = json.GetString();
        }
        else
        {
            json.Skip();
        }
    }
}

/// <summary>A key or a value: its readable or decoded text if the record has one, or else its bytes. Not thread-safe.</summary>
internal sealed class PrintedPart : IDisposable
{
    private readonly PooledBuffer _bytes = new();
    private ReadOnlyMemory<byte>? _current;

    public bool IsNull => _current is null;

    public ReadOnlySpan<byte> Bytes => _current is { } bytes ? bytes.Span : "null"u8;

    /// <summary>Why it could not be decoded, or null.</summary>
    public string? Problem { get; private set; }

    public void Borrow(ReadOnlyMemory<byte>? bytes) => (_current, Problem) = (bytes, null);

    /// <summary>Reads a member such as <c>value_base64</c>. A decoded form follows the bytes, and replaces them.</summary>
    public void Read(ReadOnlySpan<byte> suffix, ref Utf8JsonReader json)
    {
        if (json.TokenType == JsonTokenType.String)
        {
            _bytes.Truncate(0);
            Span<byte> bytes = _bytes.GetSpan(json.ValueSpan.Length);
            int length = json.CopyString(bytes);
            _ = suffix.IsEmpty ? default : Base64.DecodeFromUtf8InPlace(bytes[..length], out length);
            _bytes.Advance(length);
            _current = _bytes.WrittenMemory;
        }
        else if (suffix.SequenceEqual("_decoded"u8))
        {
            Replace(JsonSerializer.Deserialize(ref json, ApiJson.Of<DecodedPart>())?.Json);
        }
        else if (suffix.SequenceEqual("_readable"u8) && JsonSerializer.Deserialize(ref json, ApiJson.Of<ReadablePreview>()) is { } readable)
        {
            Problem = readable.Problem;
            Replace(readable.IsCut ? null : readable.Text);
        }
        else
        {
            json.Skip();
        }
    }

    public void Dispose() => _bytes.Dispose();

    private void Replace(string? text)
    {
        if (text is not null)
        {
            _bytes.Truncate(0);
            Encoding.UTF8.GetBytes(text, _bytes);
            _current = _bytes.WrittenMemory;
        }
    }
}
