using System.Text;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Avro;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Schemas.Formats.Protobuf;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Decoding;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Translation;

/// <summary>A key or value, and what decodes it.</summary>
internal readonly ref struct Payload(ValueDecoder? decoder, ReadOnlySpan<byte> body)
{
    /// <summary>Null if it has no schema.</summary>
    public ValueDecoder? Decoder => decoder;

    /// <summary>The bytes without their schema or its id.</summary>
    public ReadOnlySpan<byte> Body { get; } = body;

    public bool HasId { get; init; }

    /// <summary>Whether it is only assumed to have the subject's latest schema.</summary>
    public bool IsAssumed { get; init; }

    /// <summary>What is wrong with the schema id that it seems to have, or null.</summary>
    public string? Problem { get; init; }
}

/// <summary>Finds the decoders for the keys or the values of one commit, and adds their columns. Not thread-safe.</summary>
internal sealed class DecoderCache(SubjectSchemas schemas, TableRows rows, RowRules rules) : IDisposable
{
    // Any record can bring another schema of Kafka Connect.
    private const int EmbeddedMax = 16;

    private readonly Dictionary<(SchemaId Id, ProtoMessage? Message), ValueDecoder> _byId = [];
    private readonly List<(byte[] Prefix, ValueDecoder Decoder)> _embedded = [];

    // For bytes without an id, by their schema's position in the subject.
    private readonly Dictionary<int, ValueDecoder?> _assumed = [];

    // The id and message indexes of the last record that had any. Most topics use one schema at a time.
    private (byte[] Prefix, ValueDecoder Decoder)? _last;

    /// <summary>Adds the columns of all versions in order, so that a table that is built again has the same names.</summary>
    /// <param name="message">The Protobuf message that records have; null if there are none yet.</param>
    public void AddVersions(string? message = null)
    {
        foreach ((ParsedSchema schema, int rank) in schemas.Parsed.Where(each => !schemas.IsSuperseded(each.Rank)))
        {
            // Of several messages, one that no record has would take the names of another's columns.
            ProtoMessage? found = (schema as ProtobufSchema)?.File.Messages is not { } all
                ? null
                : all.Find(each => message is null ? all.Count == 1 : each.FullName == message);
            try
            {
                using ValueDecoder? bound =
                    found is not null || (message is null && schema is not ProtobufSchema)
                        ? Bind(ValueDecoder.For(schema, found, rules.Layout), rank)
                        : null;
            }
            catch (SchemaException)
            {
                // Its records go to the table of errors.
            }
        }
    }

    /// <summary>Bytes without an id get the latest schema, or the one that is <paramref name="back"/> versions older.</summary>
    /// <exception cref="SchemaException">The schema cannot be used.</exception>
    public Payload Find(ReadOnlySpan<byte> bytes, scoped in RecordSlice record, int back = 0)
    {
        NullableBytes header = record.HeaderCount == 0 ? NullableBytes.Null : record.Headers.FindLast(SchemaId.HeaderOf(schemas.IsKey));
        ReadOnlySpan<byte> framed = header.IsNull ? bytes : (byte[])[.. header.Span, .. bytes];
        if (_last is not { } last || !framed.StartsWith(last.Prefix))
        {
            if (SchemaId.Read(framed) is not { } id)
            {
                return
                    rules.Decodes
                    && FindEmbedded(bytes) is { } embedded
                    && ConnectJson.TryGetPayload(bytes, embedded.Prefix.Length, out ReadOnlySpan<byte> payload)
                    ? new(embedded.Decoder, payload)
                    : new(Assume(bytes, back), bytes) { IsAssumed = true };
            }
            if (schemas.FindProblem(framed) is { } problem)
            {
                return new(header.IsNull && !schemas.WasIssued(id) ? Assume(bytes, back) : null, bytes) { Problem = problem };
            }
            _last = last = FindById(id, framed);
        }
        return new(last.Decoder, framed[last.Prefix.Length..]) { HasId = true };
    }

    public void Dispose()
    {
        _byId
            .Values.Concat(_assumed.Values.OfType<ValueDecoder>())
            .Concat(_embedded.Select(each => each.Decoder))
            .ToList()
            .ForEach(decoder => decoder.Dispose());
    }

    private (byte[] Prefix, ValueDecoder Decoder) FindById(SchemaId id, ReadOnlySpan<byte> framed)
    {
        (ParsedSchema schema, int rank) = schemas.Parse(id);
        (ProtoMessage? message, int indexBytes) = schema is ProtobufSchema protobuf
            ? MessageIndexes.Read(protobuf.File, framed[id.SizeBytes..])
            : default;
        return (
            [.. framed[..(id.SizeBytes + indexBytes)]],
            _byId.GetValueOrDefault((id, message)) ?? (_byId[(id, message)] = Create(schema, message, rank))
        );
    }

    private ValueDecoder? Assume(ReadOnlySpan<byte> bytes, int back)
    {
        (ParsedSchema Schema, int Rank)[] all = schemas.Parsed;
        // While producers move to Avro or Protobuf, the others still write JSON.
        int position =
            all is [.., (not JsonSchemaDocument, _)]
            && StrictText.WithoutMark(bytes).TrimStart(" \t\r\n"u8) is [(byte)'{', ..]
            && Array.FindLastIndex(all, each => each.Schema is JsonSchemaDocument) is >= 0 and var json
                ? json
                : all.Length - 1;
        if ((position -= back) < 0 || (back > 0 && all[position].Schema is not AvroSchema))
        {
            return null;
        }
        // Much that is no Avro or Protobuf can be parsed as such, so neither is assumed for a text key, or unasked for an older table.
        if (
            all[position].Schema is not JsonSchemaDocument
            && (rules is { Layout: TableLayout.First, Decodes: false } || (schemas.IsKey && RowPrinter.IsText(bytes)))
        )
        {
            return null;
        }
        return _assumed.TryGetValue(position, out ValueDecoder? known)
            ? known
            : _assumed[position] = CreateAssumed(all[position].Schema, all[position].Rank);
    }

    // Without its indexes, a message is known only if the file's others are parts of it.
    private ValueDecoder? CreateAssumed(ParsedSchema schema, int rank) =>
        schema is not ProtobufSchema { File.Messages: var messages } ? Create(schema, null, rank)
        : messages
            .Except(messages.SelectMany(message => message.Fields.Select(field => field.Message).Where(part => part != message)))
            .ToArray()
            is [var only]
            ? Create(schema, only, rank)
        : null;

    private (byte[] Prefix, ValueDecoder Decoder)? FindEmbedded(ReadOnlySpan<byte> bytes)
    {
        foreach ((byte[] Prefix, ValueDecoder) known in _embedded)
        {
            if (bytes.StartsWith(known.Prefix))
            {
                return known;
            }
        }
        if (ConnectJson.TryRead(bytes) is not (SchemaNode schema, var name, int prefixBytes))
        {
            return null;
        }
        if (_embedded is { Count: EmbeddedMax } and [(_, var oldest), ..])
        {
            rows.Detach(oldest.Root);
            oldest.Dispose();
            _embedded.RemoveAt(0);
        }
        // No table has columns of such records by the first layout's rules.
        _embedded.Add(([.. bytes[..prefixBytes]], Bind(ValueDecoder.For(schema, TableLayout.Second), 0)));
        _embedded[^1].Decoder.SchemaName = name;
        rows.Attach(_embedded[^1].Decoder.Root);
        return _embedded[^1];
    }

    private ValueDecoder Create(ParsedSchema schema, ProtoMessage? message, int rank)
    {
        if (
            message is not null
            && !rows
                .Buffer.Schema.All.SelectMany(column => column.Sources)
                .Any(tag => tag.StartsWith($"{message.FullName}#", StringComparison.Ordinal))
        )
        {
            AddVersions(message.FullName);
        }
        ValueDecoder decoder = Bind(ValueDecoder.For(schema, message, rules.Layout), rank);
        rows.Attach(decoder.Root);
        string? name = decoder.SchemaName = message?.FullName ?? schema.Name;
        bool hasOthers = schemas.IsByRecord || message?.File.Messages.Count > 1 || schemas.Parsed.Any(other => other.Schema.Name != name);
        decoder.TypeName = hasOthers && name is not null ? Encoding.UTF8.GetBytes(name) : null;
        return decoder;
    }

    private ValueDecoder Bind(ValueDecoder decoder, int rank)
    {
        if (schemas.IsKey)
        {
            (decoder.Root.Name, decoder.Root.IsOwn) = (KafkaColumns.DecodedKeyIn(rows.Buffer.Schema), true);
        }
        else if (rules is { IsUpsert: true, Layout: not TableLayout.First })
        {
            decoder.Unwrap();
        }
        rows.AddColumns(decoder.Fields, rank);
        return decoder;
    }
}
