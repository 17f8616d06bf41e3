using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>A key or value as JSON.</summary>
internal sealed record Decoded(SchemaVersion Schema, byte[] Json);

/// <summary>The schema that an id names, or why it cannot be used.</summary>
internal sealed record FoundSchema(SchemaVersion? Version, ParsedSchema? Parsed, string? Problem = null);

/// <summary>Decodes keys and values for one request, with the schemas that its caller may read. Thread-safe.</summary>
internal sealed class RecordDecoder(HttpContext context)
{
    /// <summary>Limits the text of a whole key or value that has no schema, because the response also has its bytes.</summary>
    public const int WholeBytesMax = 1_024 * 1_024;

    private readonly ISchemaRegistry? _registry = context.RequestServices.GetService<ISchemaRegistry>();

    // Guards _synced and the context.
    private readonly Lock _gate = new();
    private Task<bool>? _synced;

    // The ids of the last key and value whose schemas were found. Replaced as a whole, so threads may race.
    private readonly Tuple<string, SchemaId>?[] _known = [null, null];

    public static ApiParameter Parameter { get; } =
        new(
            "decode",
            ParameterKind.Text,
            "readable adds keys and values as people read them; true adds the standard JSON of those with a schema."
        );

    public bool IsReadable { get; } = ModeOf(context) == "readable";

    public RecordFormats Formats { get; } = RecordFormats.Of(context);

    /// <summary>Refuses an unknown format also where no decoder would use it.</summary>
    public static RecordDecoder? IfRequested(HttpContext context)
    {
        _ = RecordFormats.Of(context);
        return ModeOf(context) == "false" ? null : new RecordDecoder(context);
    }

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
        using var reader = new PartReader(this, topic, isKey, JsonStyle.Standard);
        return !data.IsNull && reader.TryDecode(data.Span, headers) ? new Decoded(reader.Schema!.Version!, reader.Json.ToArray()) : null;
    }

    /// <summary>Returns the readable form. Without a limit, a value with a schema is whole.</summary>
    public ReadablePreview Read(string topic, ReadOnlySpan<byte> data, RecordHeaders headers, bool isKey, int? bytesMax = null)
    {
        using var reader = new PartReader(this, topic, isKey);
        reader.Read(data, headers);
        return reader.Preview(data, bytesMax ?? (reader.Schema is null ? WholeBytesMax : int.MaxValue));
    }

    public FoundSchema FindSchema(SchemaId id, string topic, bool isKey)
    {
        RegistryState state = _registry!.Current;
        return Find(state, id, topic, isKey).FirstOrDefault(MayRead) is { } version
            ? Parse(state, version)
            : new(null, null, $"Its schema id {id} is not in the registry, or you may not read its subject.");
    }

    /// <summary>Returns the latest schema of a topic's values, if the caller may read it.</summary>
    public ParsedSchema? FindLatest(string topic) =>
        _registry is not null && FindLatest(topic, isKey: false) is { } latest && MayRead(latest)
            ? Parse(_registry.Current, latest).Parsed
            : null;

    public bool HasSubject(string topic, bool isKey) => _registry is not null && FindLatest(topic, isKey) is not null;

    /// <summary>Adds key_readable and value_readable, or else key_decoded and value_decoded, each only if it decodes.</summary>
    public void Write(Utf8JsonWriter writer, string topic, NullableBytes key, NullableBytes value, RecordHeaders headers)
    {
        WritePart(writer, topic, key, headers, isKey: true);
        WritePart(writer, topic, value, headers, isKey: false);
    }

    private static string ModeOf(HttpContext context) => RequestParameters.Choice(context, Parameter.Name, "false", "true", "readable");

    private SchemaVersion? FindLatest(string topic, bool isKey)
    {
        RegistryState state = _registry!.Current;
        return state.Find(state.Locate(state.FollowAlias(SubjectStrategy.TopicName.SubjectOf(topic, isKey))), RegistryQueries.Latest);
    }

    private FoundSchema Parse(RegistryState state, SchemaVersion version)
    {
        try
        {
            return new(version, _registry!.Parser.Parse(state, version));
        }
        catch (SchemaException invalid)
        {
            return new(version, null, $"Its schema, version {version.Version} of '{version.Subject}', is invalid. {invalid.Message}");
        }
    }

    private void WritePart(Utf8JsonWriter writer, string topic, NullableBytes data, RecordHeaders headers, bool isKey)
    {
        if (!IsReadable)
        {
            Write(writer, isKey ? "key_decoded" : "value_decoded", Decode(topic, data, headers, isKey));
        }
        else if (!data.IsNull)
        {
            writer.WritePropertyName(isKey ? "key_readable" : "value_readable");
            JsonSerializer.Serialize(writer, Read(topic, data.Span, headers, isKey), ApiJson.Default.ReadablePreview);
        }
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
    public SchemaId? ReadId(ReadOnlySpan<byte> data, NullableBytes header) =>
        _registry is not null && SchemaId.Read(header.IsNull ? data : header.Span) is { } id && id != default ? id : null;

    private bool HasUnknownId(string topic, in RecordSlice record) =>
        HasUnknownId(topic, record, isKey: true) || HasUnknownId(topic, record, isKey: false);

    private bool HasUnknownId(string topic, in RecordSlice record, bool isKey) =>
        MayHaveId(record, isKey, out ReadOnlySpan<byte> data)
        && ReadId(data, record.Headers.FindLast(SchemaId.HeaderOf(isKey))) is { } id
        && !IsKnown(topic, id, isKey);

    private bool IsKnown(string topic, SchemaId id, bool isKey)
    {
        ref Tuple<string, SchemaId>? last = ref _known[isKey ? 0 : 1];
        return (last is { } known && known.Item2 == id && known.Item1 == topic)
            || (last = Find(_registry!.Current, id, topic, isKey).Count > 0 ? new(topic, id) : null) is not null;
    }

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
