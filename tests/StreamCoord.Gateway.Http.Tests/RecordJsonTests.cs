using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Records whose keys and values are written in pieces.</summary>
public sealed class RecordJsonTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ALargeRecord_IsWrittenAsASmallOneIs(bool sends)
    {
        string text = string.Concat(Enumerable.Repeat("Größe: \"€\"\n", 20_000));
        byte[] bytes = new byte[200_001];
        new Random(1).NextBytes(bytes);
        using var builder = new RecordBatchBuilder();
        builder.Append(1, bytes, Encoding.UTF8.GetBytes(text));
        using RecordData built = builder.Build();
        using var batch = new RecordCursor(built.Bytes);
        Assert.True(batch.MoveNext(out RecordSlice record));
        var json = new ArrayBufferWriter<byte>();
        int pieces = 0;

        await using (var writer = new Utf8JsonWriter(json, JsonReply.WriterOptions))
        {
            if (sends)
            {
                await RecordJson.WriteAsync(writer, 3, record, () =>
                {
                    pieces++;
                    return default;
                });
            }
            else
            {
                RecordJson.Write(writer, 3, record);
            }
        }

        using var read = JsonDocument.Parse(json.WrittenMemory);
        Assert.Equal(
            ["partition", "offset", "timestamp", "key_base64", "value", "headers"],
            read.RootElement.EnumerateObject().Select(member => member.Name)
        );
        Assert.Equal(bytes, read.RootElement.GetProperty("key_base64").GetBytesFromBase64());
        Assert.Equal(text, read.RootElement.GetProperty("value").GetString());
        Assert.Equal(sends, pieces > 10);
    }
}
