using System.Collections.Immutable;

namespace StreamCoord.Schemas.Registry;

/// <summary>
/// The result of the topic's records. Only a fresh <see cref="Copy"/> is changed, so readers take no lock, and the writer can run ahead
/// of the log.
/// </summary>
internal sealed class RegistryState
{
    // A command is repeated for ten seconds at most, and settings are rare.
    private const int RetryIdsMax = 1_024;

    private ImmutableList<Guid> _retryIds = [];
    private SharedMap<IdKey, ImmutableList<SchemaVersion>> _byId = new();
    private SharedMap<GuidKey, ImmutableList<SchemaVersion>> _byGuid = new();

    /// <summary>Each subject's versions in ascending order, including soft-deleted ones. Never empty.</summary>
    public SharedMap<string, SchemaVersion[]> Subjects { get; private set; } = new();

    public ImmutableDictionary<string, SubjectConfig> Configs { get; private set; } = [];

    public ImmutableDictionary<string, string> Modes { get; private set; } = [];

    public ImmutableSortedSet<string> Contexts { get; private set; } =
        ImmutableSortedSet.Create(StringComparer.Ordinal, SubjectNames.DefaultContext);

    /// <summary>The highest id that each context has ever had.</summary>
    public Dictionary<string, int> MaxIds { get; private set; } = [];

    /// <summary>No context assigns an id up to this one, because records that were lost may have assigned it.</summary>
    public int TakenIdMax { get; set; }

    /// <summary>True if the last record is from another registry, which may still be assigning ids.</summary>
    public bool HasOtherWriter { get; set; }

    /// <summary>True if any record is from this registry, which makes the topic internal.</summary>
    public bool HasOwnRecords { get; set; }

    /// <summary>The versions whose last record was refused for its id. After compaction, it could be the first with that id.</summary>
    public ImmutableHashSet<RecordKey> Conflicts { get; private set; } = [];

    /// <summary>Keys as another registry spelled them. Compaction compares bytes, so each spelling needs its own tombstone.</summary>
    public ImmutableDictionary<RecordKey, byte[][]> Spellings { get; private set; } = [];

    public IEnumerable<SchemaVersion> All => Subjects.SelectMany(pair => pair.Value);

    public SchemaVersion[] VersionsOf(string subject) => Subjects[subject] ?? [];

    public ImmutableList<SchemaVersion> WithId(string context, int id) => _byId[new IdKey(context, id)] ?? [];

    public ImmutableList<SchemaVersion> WithGuid(Guid guid) => _byGuid[new GuidKey(guid)] ?? [];

    /// <summary>The versions of a subject, of a context or of all contexts.</summary>
    public IEnumerable<SchemaVersion> InScope(string scope) =>
        SubjectNames.IsScope(scope)
            ? Subjects.Where(pair => SubjectNames.ScopesOf(pair.Key).Contains(scope)).SelectMany(pair => pair.Value)
            : VersionsOf(scope);

    /// <summary>Whether a recent record was written for the command with this id.</summary>
    public bool HasWritten(Guid retryId) => _retryIds.Contains(retryId);

    public void NoteWritten(Guid retryId) => _retryIds = _retryIds.RemoveRange(0, _retryIds.Count / RetryIdsMax).Add(retryId);

    public RegistryState Copy()
    {
        var copy = (RegistryState)MemberwiseClone();
        (copy.Subjects, copy._byId, copy._byGuid, copy.MaxIds) = (Subjects.Copy(), _byId.Copy(), _byGuid.Copy(), new(MaxIds));
        return copy;
    }

    /// <summary>Applies a record. Unknown kinds are ignored.</summary>
    /// <exception cref="RegistryException">The record would change the meaning of an id.</exception>
    public void Apply(RegistryRecord record, long timestampMs)
    {
        string subject = SubjectNames.Qualify(record.Key.Subject ?? "");
        var value = record.Value as RecordValue;
        Conflicts = Conflicts.IsEmpty ? Conflicts : Conflicts.Remove(record.Key);
        switch (record.Key.Keytype)
        {
            case RegistryRecord.Schema when value is not null:
                Put(value.ToVersion(Subjects[subject]?[0].Subject ?? subject, record.Key.Version ?? 0), timestampMs);
                break;
            case RegistryRecord.Schema:
                Replace(subject, record.Key.Version ?? 0, null);
                break;
            case RegistryRecord.Config:
                Configs = record.Value is SubjectConfig config ? Configs.SetItem(subject, config) : Configs.Remove(subject);
                break;
            case RegistryRecord.Mode:
                Modes = value?.Mode is { } mode ? Modes.SetItem(subject, mode) : Modes.Remove(subject);
                break;
            case RegistryRecord.DeleteSubject when value?.Version is { } last:
                SoftDelete(subject, last);
                break;
            case RegistryRecord.ClearSubject when value is not null:
                InScope(subject)
                    .Where(version => version.Deleted)
                    .ToList()
                    .ForEach(version => Replace(version.Subject, version.Version, null));
                break;
            case RegistryRecord.Context when record.Key.Context is { } context and not SubjectNames.DefaultContext:
                Contexts = value is null ? Contexts.Remove(context) : Contexts.Add(context);
                break;
            case RegistryRecord.NoOp:
                value?.MaxIds?.ToList().ForEach(pair => Reserve(pair.Key, pair.Value));
                break;
        }
    }

    public void Reserve(string context, int id) => MaxIds[context] = Math.Max(id, MaxIds.GetValueOrDefault(context));

    /// <summary>Tracks the bytes of a record's key in <see cref="Spellings"/>.</summary>
    public void NoteSpelling(RegistryRecord record, ReadOnlySpan<byte> key)
    {
        if ((HasOtherWriter || record.Value is null) && !key.SequenceEqual(record.EncodeKey()))
        {
            byte[] bytes = key.ToArray();
            byte[][] others = Array.FindAll(Spellings.GetValueOrDefault(record.Key, []), other => !other.SequenceEqual(bytes));
            Spellings = Spellings.SetItem(record.Key, record.Value is null ? others : [.. others, bytes]);
        }
    }

    private static ImmutableList<SchemaVersion>? Without(ImmutableList<SchemaVersion> versions, SchemaVersion version) =>
        versions is [_] ? null : versions.Remove(version, ReferenceEqualityComparer.Instance);

    private void Put(SchemaVersion version, long timestampMs)
    {
        if (WithId(version.Context, version.Id) is [var holder, ..] && !holder.HasContentOf(version))
        {
            Conflicts = Conflicts.Add(RegistryRecord.Remove(version).Key);
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"The id {version.Id} already belongs to another schema, in subject '{holder.Subject}'."
            );
        }
        Reserve(version.Context, version.Id);
        Contexts = Contexts.Add(version.Context);
        Replace(
            version.Subject,
            version.Version,
            version with
            {
                Guid = version.ComputeGuid(),
                TimestampMs = timestampMs,
                IsForeign = HasOtherWriter || version.IsForeign,
            }
        );
    }

    private void SoftDelete(string subject, int last)
    {
        foreach (SchemaVersion version in VersionsOf(subject).Where(version => version.Version <= last && !version.Deleted))
        {
            Replace(subject, version.Version, version with { Deleted = true });
        }
    }

    // Adds, replaces or removes a version in all three indexes.
    private void Replace(string subject, int number, SchemaVersion? next)
    {
        ReadOnlySpan<SchemaVersion> versions = VersionsOf(subject);
        int at = versions.BinarySearch(new Number(number));
        if (at >= 0 && versions[at] is var old)
        {
            _byId[new IdKey(old.Context, old.Id)] = Without(WithId(old.Context, old.Id), old);
            _byGuid[new GuidKey(old.Guid)] = Without(WithGuid(old.Guid), old);
        }
        if (next is not null)
        {
            // Most schemas have one id, so the two indexes share their lists.
            (ImmutableList<SchemaVersion> ofId, ImmutableList<SchemaVersion> ofGuid) = (WithId(next.Context, next.Id), WithGuid(next.Guid));
            ImmutableList<SchemaVersion> extended = _byId[new IdKey(next.Context, next.Id)] = ofId.Add(next);
            _byGuid[new GuidKey(next.Guid)] = ofGuid == ofId ? extended : ofGuid.Add(next);
        }
        (int from, int to) = at >= 0 ? (at, at + 1) : (~at, ~at);
        SchemaVersion[] changed = next is null ? [.. versions[..from], .. versions[to..]] : [.. versions[..from], next, .. versions[to..]];
        Subjects[subject] = changed is [] ? null : changed;
    }

    // Dictionaries are precompiled only for key types of this assembly.
    private readonly record struct IdKey(string Context, int Id);

    private readonly record struct GuidKey(Guid Value);

    private readonly record struct Number(int Version) : IComparable<SchemaVersion>
    {
        public int CompareTo(SchemaVersion? other) => Version.CompareTo(other!.Version);
    }
}
