using StreamCoord.Grains.SchemaStore;
using StreamCoord.Records;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.Backups;

/// <summary>The schema registry of a backup, and the schemas that one topic's records name by number. Pure; not thread-safe.</summary>
internal sealed class ArchivedSchemas(string topic)
{
    private const int UnknownMax = 100;

    private readonly RegistryCopy _registry = new();
    private readonly HashSet<(int Id, bool IsKey)> _unknown = [];

    // Has only ids of the registry, so other data that looks like an id cannot fill it.
    private readonly Dictionary<(int Id, bool IsKey), ArchivedSchema> _used = [];

    /// <summary>The registry's topic, unless an option names another.</summary>
    public static string DefaultTopic { get; } = new SchemaOptions().Topic;

    /// <summary>Every version of every subject.</summary>
    public IEnumerable<ArchivedSchema> All => _registry.State.All.Select(Of);

    /// <summary>The schemas of the records that were passed to <see cref="TakeRecords"/>.</summary>
    public IEnumerable<(ArchivedSchema Schema, bool IsKey)> Used =>
        _used.OrderBy(each => each.Key).Select(each => (each.Value, each.Key.IsKey));

    /// <summary>The first ids in those records that the backup's registry lacks. Other data can look like an id.</summary>
    public IEnumerable<(int Id, bool IsKey)> Unknown => _unknown.Order();

    /// <summary>Returns the subject in whose context a consumer looks up the ids of a topic's keys or values.</summary>
    public static string SubjectOf(string topic, bool isKey) => $"{topic}-{(isKey ? "key" : "value")}";

    /// <summary>Takes the batches of the registry's topic in their order.</summary>
    public void TakeRegistry(ReadOnlySpan<byte> batches) => _registry.Take(batches);

    /// <summary>Takes batches of the topic, after all those of the registry.</summary>
    public void TakeRecords(ReadOnlySpan<byte> bytes)
    {
        for (var batches = new BatchSequence(bytes); batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch); )
        {
            using var records = new RecordReader(batch);
            while (!header.IsControl && records.MoveNext(out RecordView record))
            {
                Note(record, isKey: true);
                Note(record, isKey: false);
            }
        }
    }

    private static ArchivedSchema Of(SchemaVersion version) => new(version.Id, version.Subject, version.Schema);

    private void Note(RecordView record, bool isKey)
    {
        NullableBytes header = record.Headers.FindLast(SchemaId.HeaderOf(isKey));
        // A GUID is a hash of its schema, so it means the same everywhere.
        if (
            SchemaId.Read(!header.IsNull ? header.Span : (isKey ? record.Key : record.Value).Span) is not { Guid: null, Number: var id }
            || _used.ContainsKey((id, isKey))
        )
        {
            return;
        }
        if (_registry.State.FindById(id, SubjectOf(topic, isKey)) is { } version)
        {
            _used[(id, isKey)] = Of(version);
        }
        else if (_unknown.Count < UnknownMax)
        {
            _unknown.Add((id, isKey));
        }
    }
}

/// <summary>A schema in a backup, and one of its subjects. Immutable.</summary>
internal sealed record ArchivedSchema(int Id, string Subject, string Text);
