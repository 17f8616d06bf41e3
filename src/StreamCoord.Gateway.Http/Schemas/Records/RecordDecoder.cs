using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>A key or value as JSON.</summary>
internal sealed record Decoded(SchemaVersion Schema, byte[] Json);

/// <summary>Decodes keys and values for one request, with the schemas that its caller may read. Thread-safe.</summary>
internal sealed class RecordDecoder(HttpContext context)
{
    private readonly ISchemaRegistry? _registry = context.RequestServices.GetService<ISchemaRegistry>();

    // Guards _synced and the context.
    private readonly Lock _gate = new();
    private Task<bool>? _synced;

    public static ApiParameter Parameter { get; } =
        new("decode", "query", "true adds key_decoded and value_decoded to records with a schema.");

    public static RecordDecoder? IfRequested(HttpContext context) =>
        RequestParameters.Choice(context, Parameter.Name, "false", "true") == "true" ? new RecordDecoder(context) : null;

    /// <summary>Syncs the registry at the first unknown id only, which suffices for records that are older than the request.</summary>
    public Task PrepareAsync(string topic, in RecordSlice record)
    {
        if (_synced is { IsCompleted: true } || !HasUnknownId(topic, record))
        {
            return Task.CompletedTask;
        }
        lock (_gate)
        {
            return _synced ??= TrySyncAsync();
        }
    }

    /// <summary>Syncs the registry once if fetched batches have an unknown id. Returns false if it is unavailable.</summary>
    public Task<bool> PrepareAsync(string topic, ReadOnlyMemory<byte> batches)
    {
        while (BatchHeader.TryRead(batches.Span, out BatchHeader header) && header.SizeBytes <= batches.Length)
        {
            using var batch = new RecordCursor(batches[..header.SizeBytes]);
            while (!header.IsControl && batch.MoveNext(out RecordSlice record))
            {
                if (HasUnknownId(topic, record))
                {
                    return TrySyncAsync();
                }
            }
            batches = batches[header.SizeBytes..];
        }
        return Task.FromResult(true);
    }

    public Decoded? Decode(string topic, in RecordSlice record, bool isKey) =>
        MayHaveId(record, isKey, out ReadOnlySpan<byte> data) ? Decode(topic, data, record.Headers, isKey) : null;

    /// <summary>Returns null if the bytes name no schema that the caller may read, or do not match it.</summary>
    public Decoded? Decode(string topic, NullableBytes data, RecordHeaders headers, bool isKey)
    {
        NullableBytes header = headers.FindLast(SchemaId.HeaderOf(isKey));
        if (data.IsNull || ReadId(data.Span, header) is not { } id)
        {
            return null;
        }
        RegistryState state = _registry!.Current;
        if (Find(state, id, topic, isKey).FirstOrDefault(MayRead) is not { } version)
        {
            return null;
        }
        try
        {
            using var json = new DecodedBuffer();
            using (var writer = new Utf8JsonWriter(json, JsonReply.WriterOptions))
            {
                ReadOnlySpan<byte> payload = header.IsNull ? data.Span[id.SizeBytes..] : [.. header.Span[id.SizeBytes..], .. data.Span];
                _registry.Parser.Parse(state, version).Decode(payload, writer);
            }
            return new Decoded(version, json.ToArray());
        }
        catch (SchemaException)
        {
            return null;
        }
    }

    /// <summary>Adds the members key_decoded and value_decoded, each only if it decodes.</summary>
    public void Write(Utf8JsonWriter writer, string topic, NullableBytes key, NullableBytes value, RecordHeaders headers)
    {
        Write(writer, "key_decoded", Decode(topic, key, headers, isKey: true));
        Write(writer, "value_decoded", Decode(topic, value, headers, isKey: false));
    }

    private static void Write(Utf8JsonWriter writer, string name, Decoded? decoded)
    {
        if (decoded is not null)
        {
            writer.WriteStartObject(name);
            writer.WriteString("type", decoded.Schema.Type.Name());
            writer.WriteString("subject", decoded.Schema.Subject);
            writer.WriteNumber("version", decoded.Schema.Version);
            writer.WriteNumber("id", decoded.Schema.Id);
            writer.WriteString("json", decoded.Json);
            writer.WriteEndObject();
        }
    }

    private static bool MayHaveId(scoped in RecordSlice record, bool isKey, out ReadOnlySpan<byte> data)
    {
        ReadOnlyMemory<byte>? bytes = isKey ? record.Key : record.Value;
        data = bytes.GetValueOrDefault().Span;
        return data is [0 or 1, ..] || (record.HeaderCount > 0 && bytes is not null);
    }

    private static IReadOnlyList<SchemaVersion> Find(RegistryState state, SchemaId id, string topic, bool isKey) =>
        state.MaxIds.Count == 0 ? []
        : id.FindIn(state, SubjectStrategy.TopicName.SubjectOf(topic, isKey)) is { } own ? [own]
        : id.FindAll(state);

    // Small big-endian numbers are common keys, and look like id 0.
    private SchemaId? ReadId(ReadOnlySpan<byte> data, NullableBytes header) =>
        _registry is not null && SchemaId.Read(header.IsNull ? data : header.Span) is { } id && id != default ? id : null;

    private bool HasUnknownId(string topic, in RecordSlice record) =>
        HasUnknownId(topic, record, isKey: true) || HasUnknownId(topic, record, isKey: false);

    private bool HasUnknownId(string topic, in RecordSlice record, bool isKey) =>
        MayHaveId(record, isKey, out ReadOnlySpan<byte> data)
        && ReadId(data, record.Headers.FindLast(SchemaId.HeaderOf(isKey))) is { } id
        && Find(_registry!.Current, id, topic, isKey).Count == 0;

    private bool MayRead(SchemaVersion version)
    {
        lock (_gate)
        {
            return context.MayRead(version.Subject);
        }
    }

    private async Task<bool> TrySyncAsync()
    {
        try
        {
            return (await _registry!.TrySyncAsync()).IsCurrent;
        }
        catch (RegistryException)
        {
            return false;
        }
    }
}
