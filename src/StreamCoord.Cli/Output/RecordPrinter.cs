using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Http;
using StreamCoord.Records;

namespace StreamCoord.Cli.Output;

/// <summary>Prints records in few, large writes. Not thread-safe.</summary>
/// <param name="terminal">Where to print.</param>
/// <param name="format">Null prints each record's JSON.</param>
internal sealed class RecordPrinter(Terminal terminal, RecordFormat? format) : IDisposable
{
    private const int WriteBytes = 256 * 1024;

    private readonly PrintedRecord _record = new();
    private readonly PooledBuffer _output = new();

    /// <summary>How many more records it prints.</summary>
    public long Left { get; set; } = long.MaxValue;

    /// <summary>For each topic, members to add to its records' JSON, each after a comma.</summary>
    public Dictionary<string, byte[]> Additions { get; } = [];

    /// <summary>Prints records. They have reached the operating system when this returns.</summary>
    public void Print(RecordChunk chunk)
    {
        _record.Topic = chunk.Topic ?? "";
        if (chunk.BatchesOf is { } partition)
        {
            WriteBatches(chunk, partition);
        }
        else
        {
            WriteJson(chunk);
        }
        Flush();
    }

    public void Print(JsonNode record)
    {
        using var chunk = new RecordChunk(null, new PooledBuffer());
        Encoding.UTF8.GetBytes(Invocation.Write(record), chunk.Data);
        Print(chunk);
    }

    public void Dispose()
    {
        _record.Dispose();
        _output.Dispose();
    }

    private void WriteBatches(RecordChunk chunk, int partition)
    {
        for (ReadOnlyMemory<byte> rest = chunk.Data.WrittenMemory; Left > 0 && !rest.IsEmpty; )
        {
            using var batch = new RecordCursor(rest);
            while (Left > 0 && batch.MoveNext(out RecordSlice record))
            {
                _record.Read(partition, record);
                Write(chunk, default);
            }
            if (batch.Problem != BatchProblem.None)
            {
                Flush();
                throw new CliException(
                    ExitCodes.Refused,
                    $"The batch at offset {batch.Header.BaseOffset} of {chunk.Topic}:{partition} cannot be read: {batch.Problem.Describe()}"
                );
            }
            rest = rest[batch.Header.SizeBytes..];
        }
    }

    private void WriteJson(RecordChunk chunk)
    {
        ReadOnlySpan<byte> records = chunk.Data.WrittenSpan;
        var json = new Utf8JsonReader(records, new JsonReaderOptions { AllowMultipleValues = true });
        while (Left > 0 && json.Read())
        {
            if (json.TokenType == JsonTokenType.StartObject)
            {
                int start = (int)json.TokenStartIndex;
                _record.Read(ref json);
                Write(chunk, records[start..(int)json.TokenStartIndex]);
            }
        }
    }

    private void Write(RecordChunk chunk, ReadOnlySpan<byte> unclosedJson)
    {
        if (_record.Offset < chunk.From || _record.Offset >= chunk.End)
        {
            return;
        }
        Left--;
        if (_output.WrittenBytes >= WriteBytes)
        {
            Flush();
        }

        if (format is null)
        {
            _output.Write(unclosedJson);
            _output.Write(Additions.GetValueOrDefault(_record.Topic));
            _output.Write("}"u8);
            Encoding.UTF8.GetBytes(terminal.Out.NewLine, _output);
            return;
        }
        if (_record.Transaction is { } mark)
        {
            Encoding.UTF8.GetBytes($"[{mark}] ", _output);
        }
        format.Write(_record, _output);
        if ((_record.Value.Problem ?? _record.Key.Problem) is { } problem)
        {
            Flush();
            terminal.Note($"Offset {_record.Offset} of partition {_record.Partition}: {problem}");
        }
    }

    private void Flush()
    {
        terminal.WriteBytes(_output.WrittenSpan);
        _output.Truncate(0);
    }
}
