using System.Text;
using System.Text.Unicode;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Protobuf;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Decoding;

/// <summary>
/// Turns the records of one commit into rows, and evolves the schema for them. A record that cannot be decoded becomes a row of the table
/// of errors. Owns both buffers. Not thread-safe.
/// </summary>
/// <param name="schema">The table's schema.</param>
/// <param name="schemas">The topic's schemas.</param>
/// <param name="keys">Collects the records' keys for an upsert; null to append.</param>
internal sealed class RecordTranslator(Column schema, TopicSchemas schemas, KeyChanges? keys) : IDisposable
{
    private static readonly long TimestampMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly Dictionary<(SchemaId Id, string? Message), ValueDecoder> _decoders = [];

    // The last value's schema. Most topics use one at a time.
    private (SchemaId Id, ParsedSchema Parsed, string? Message, ValueDecoder Decoder)? _last;
    private KafkaWriters? _writers;

    public RowBuffer Rows { get; private set; } = new(schema);

    public RowBuffer Errors { get; } = new(KafkaColumns.OfErrors) { IsUnbounded = true };

    /// <summary>The schema ids in the keys of an upsert.</summary>
    public HashSet<int> KeySchemas { get; } = [];

    public long SizeBytes => Rows.SizeBytes + Errors.SizeBytes + (keys?.SizeBytes ?? 0);

    /// <summary>
    /// Returns a new table's columns, so that it can be queried while it is empty. They follow all versions in order, so that a table that
    /// is built again has the same names.
    /// </summary>
    public static Column InitialSchema(TopicSchemas schemas)
    {
        Column columns = KafkaColumns.Initial;
        foreach (SchemaVersion version in schemas.Versions)
        {
            try
            {
                (ParsedSchema parsed, int rank) = schemas.Parse(version);
                // For Protobuf, the payload selects the first message.
                columns = SchemaEvolution.Bind(columns, ValueDecoder.For(parsed, [0]).Fields, rank);
            }
            catch (SchemaException)
            {
                // Its records go to the table of errors.
            }
        }
        return columns;
    }

    public void Add(int partition, in RecordSlice record)
    {
        if (keys is not null && schemas.FindKeySchema(record.Key.GetValueOrDefault().Span) is { } keySchema)
        {
            KeySchemas.Add(keySchema);
        }
        if (keys is not null && record is { Key: { } deleted, Value: null })
        {
            keys.Delete(partition, deleted.Span);
        }
        else if (TryAddRow(partition, record) is { } problem)
        {
            Rows.DropRow();
            new KafkaWriters(Errors).Write(partition, record);
            if (record.Value is { } value)
            {
                Errors[KafkaColumns.Value].Add(value.Span);
            }
            Errors[KafkaColumns.Error].Add(Encoding.UTF8.GetBytes(problem));
            Errors.EndRow();
        }
        else
        {
            keys?.Put(partition, record.Key!.Value.Span, Rows.Count - 1);
        }
    }

    public void Dispose()
    {
        Rows.Dispose();
        Errors.Dispose();
    }

    // Returns the problem, or null.
    private string? TryAddRow(int partition, in RecordSlice record)
    {
        if (keys is not null && record.Key is null)
        {
            return "It has no key, which an upsert needs.";
        }
        try
        {
            // The value comes first, because it may replace the buffer.
            if (record.Value is { } value && TryAddValue(value.Span, record) is { } problem)
            {
                return problem;
            }
            (_writers ??= new KafkaWriters(Rows)).Write(partition, record);
            Rows.EndRow();
            return null;
        }
        catch (SchemaException mismatch)
        {
            return mismatch.Message;
        }
    }

    private string? TryAddValue(ReadOnlySpan<byte> value, in RecordSlice record)
    {
        NullableBytes header = record.HeaderCount == 0 ? NullableBytes.Null : record.Headers.FindLast(SchemaId.HeaderOf(isKey: false));
        ReadOnlySpan<byte> framed = header.IsNull ? value : [.. header.Span, .. value];
        if (schemas.FindProblem(framed) is not { } problem)
        {
            SchemaId id = SchemaId.Read(framed)!.Value;
            FindDecoder(id, framed[id.SizeBytes..]).Read(framed[id.SizeBytes..]);
            return null;
        }
        if (schemas.AreExpected)
        {
            return problem;
        }
        if (Rows.Find(KafkaColumns.Value) is null)
        {
            Evolve(KafkaColumns.WithValue(Rows.Schema));
        }
        Rows[KafkaColumns.Value].Add(value);
        return null;
    }

    private ValueDecoder FindDecoder(SchemaId id, ReadOnlySpan<byte> payload)
    {
        if (_last is { } last && last.Id == id && last.Message == MessageOf(last.Parsed, payload))
        {
            return last.Decoder;
        }
        (ParsedSchema parsed, int rank) = schemas.Parse(id);
        string? message = MessageOf(parsed, payload);
        if (!_decoders.TryGetValue((id, message), out ValueDecoder? decoder))
        {
            decoder = ValueDecoder.For(parsed, payload);
            Evolve(SchemaEvolution.Bind(Rows.Schema, decoder.Fields, rank));
            Attach(_decoders[(id, message)] = decoder);
        }
        _last = (id, parsed, message, decoder);
        return decoder;
    }

    private static string? MessageOf(ParsedSchema schema, ReadOnlySpan<byte> payload) =>
        schema is ProtobufSchema ? schema.ReadName(payload).Name : null;

    private void Evolve(Column evolved)
    {
        if (!ReferenceEquals(evolved, Rows.Schema))
        {
            (Rows, _writers) = (Rows.MoveTo(evolved), null);
            foreach (ValueDecoder decoder in _decoders.Values)
            {
                Attach(decoder);
            }
        }
    }

    private void Attach(ValueDecoder decoder)
    {
        foreach (Source field in decoder.Fields)
        {
            field.Attach(Rows);
        }
    }

    private sealed class KafkaWriters(RowBuffer rows)
    {
        private readonly ColumnWriter _partition = rows[KafkaColumns.Partition];
        private readonly ColumnWriter _offset = rows[KafkaColumns.Offset];
        private readonly ColumnWriter _timestamp = rows[KafkaColumns.Timestamp];
        private readonly ColumnWriter _key = rows[KafkaColumns.Key];
        private readonly ColumnWriter _headers = rows[KafkaColumns.Headers];

        public void Write(int partition, in RecordSlice record)
        {
            _partition.Add(partition);
            _offset.Add(record.Offset.Value);
            if (record.TimestampMs >= 0 && record.TimestampMs <= TimestampMsMax)
            {
                _timestamp.Add(record.TimestampMs * 1_000);
            }
            if (record.Key is { } key)
            {
                _key.Add(key.Span);
            }
            _headers.Begin();
            foreach (RecordHeaderView header in record.HeaderCount == 0 ? default : record.Headers)
            {
                _headers.NextItem();
                Write(_headers.Children[0], header);
            }
            _headers.End();
        }

        private static void Write(ColumnWriter item, RecordHeaderView header)
        {
            item.Begin();
            item.Children[0].Add(Utf8.IsValid(header.NameUtf8) ? header.NameUtf8 : Encoding.UTF8.GetBytes(header.Name));
            if (!header.Value.IsNull)
            {
                item.Children[1].Add(header.Value.Span);
            }
            item.End();
        }
    }
}
