using System.Collections.Immutable;

namespace StreamCoord.Schemas.Registry;

/// <summary>The result of the topic's records. Immutable, so readers take no lock, and the writer can run ahead of the log.</summary>
internal sealed record RegistryState
{
    /// <summary>Each subject's versions in ascending order, including soft-deleted ones. Never empty.</summary>
    public ImmutableDictionary<string, SchemaVersion[]> Subjects { get; private init; } = [];

    public ImmutableDictionary<string, SubjectConfig> Configs { get; private init; } = [];

    public ImmutableDictionary<string, string> Modes { get; private init; } = [];

    public ImmutableSortedSet<string> Contexts { get; private init; } =
        ImmutableSortedSet.Create(StringComparer.Ordinal, SubjectNames.DefaultContext);

    /// <summary>The highest id that each context has ever had.</summary>
    public ImmutableDictionary<string, int> MaxIds { get; private init; } = [];

    /// <summary>True if the last record is from another registry, which may still be assigning ids.</summary>
    public bool HasOtherWriter { get; init; }

    public IEnumerable<SchemaVersion> All => Subjects.Values.SelectMany(versions => versions);

    private ImmutableDictionary<(string Context, int Id), ImmutableList<SchemaVersion>> ById { get; init; } = [];

    private ImmutableDictionary<Guid, ImmutableList<SchemaVersion>> ByGuid { get; init; } = [];

    public SchemaVersion[] VersionsOf(string subject) => Subjects.GetValueOrDefault(subject) ?? [];

    public ImmutableList<SchemaVersion> WithId(string context, int id) => ById.GetValueOrDefault((context, id)) ?? [];

    public ImmutableList<SchemaVersion> WithGuid(Guid guid) => ByGuid.GetValueOrDefault(guid) ?? [];

    /// <summary>Applies a record. Unknown kinds are ignored.</summary>
    /// <exception cref="RegistryException">The record would change the meaning of an id.</exception>
    public RegistryState Apply(RegistryRecord record, long timestampMs)
    {
        string subject = SubjectNames.Qualify(record.Key.Subject ?? "");
        return (record.Key.Keytype, record.Value) switch
        {
            (RegistryRecord.Schema, RecordValue value) => Put(value.ToVersion(subject, record.Key.Version ?? 0), timestampMs),
            (RegistryRecord.Schema, null) => Remove(subject, record.Key.Version ?? 0),
            (RegistryRecord.Config, SubjectConfig config) => this with { Configs = Configs.SetItem(subject, config) },
            (RegistryRecord.Config, null) => this with { Configs = Configs.Remove(subject) },
            (RegistryRecord.Mode, RecordValue { Mode: { } mode }) => this with { Modes = Modes.SetItem(subject, mode) },
            (RegistryRecord.Mode, _) => this with { Modes = Modes.Remove(subject) },
            (RegistryRecord.DeleteSubject, RecordValue value) => VersionsOf(subject)
                .Where(version => version.Version <= value.Version && !version.Deleted)
                .Aggregate(this, (state, version) => state.Remove(subject, version.Version).Add(version with { Deleted = true })),
            (RegistryRecord.ClearSubject, not null) => InScope(subject)
                .Where(version => version.Deleted)
                .Aggregate(this, (state, version) => state.Remove(version.Subject, version.Version)),
            (RegistryRecord.Context, _) when record.Key.Context is { } context and not SubjectNames.DefaultContext => this with
            {
                Contexts = record.Value is null ? Contexts.Remove(context) : Contexts.Add(context),
            },
            (RegistryRecord.NoOp, RecordValue { MaxIds: { } ids }) => ids.Aggregate(this, (state, pair) =>
                state.Reserve(pair.Key, pair.Value)
            ),
            _ => this,
        };
    }

    public RegistryState Reserve(string context, int id) =>
        id > MaxIds.GetValueOrDefault(context) ? this with { MaxIds = MaxIds.SetItem(context, id) } : this;

    /// <summary>The versions of a subject, of a context or of all contexts.</summary>
    public IEnumerable<SchemaVersion> InScope(string scope) =>
        SubjectNames.IsScope(scope)
            ? Subjects.Where(pair => SubjectNames.ScopesOf(pair.Key).Contains(scope)).SelectMany(pair => pair.Value)
            : VersionsOf(scope);

    // The index of a version, or the complement of where it belongs.
    private static int Search(SchemaVersion[] versions, int version) => versions.AsSpan().BinarySearch(new Number(version));

    private static ImmutableDictionary<TKey, ImmutableList<SchemaVersion>> Without<TKey>(
        ImmutableDictionary<TKey, ImmutableList<SchemaVersion>> index,
        TKey key,
        SchemaVersion version
    )
        where TKey : notnull =>
        index[key] is [_] ? index.Remove(key) : index.SetItem(key, index[key].Remove(version, ReferenceEqualityComparer.Instance));

    private RegistryState Put(SchemaVersion version, long timestampMs)
    {
        if (WithId(version.Context, version.Id) is [var holder, ..] && !holder.HasContentOf(version))
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"The id {version.Id} already belongs to another schema, in subject '{holder.Subject}'."
            );
        }
        return Remove(version.Subject, version.Version)
            .Reserve(version.Context, version.Id)
            .Add(version with { Guid = version.ComputeGuid(), TimestampMs = timestampMs, IsForeign = HasOtherWriter });
    }

    private RegistryState Add(SchemaVersion version)
    {
        SchemaVersion[] versions = VersionsOf(version.Subject);
        int at = ~Search(versions, version.Version);
        return this with
        {
            Subjects = Subjects.SetItem(version.Subject, [.. versions.AsSpan(..at), version, .. versions.AsSpan(at..)]),
            ById = ById.SetItem((version.Context, version.Id), WithId(version.Context, version.Id).Add(version)),
            ByGuid = ByGuid.SetItem(version.Guid, WithGuid(version.Guid).Add(version)),
            Contexts = Contexts.Add(version.Context),
        };
    }

    private RegistryState Remove(string subject, int version)
    {
        SchemaVersion[] versions = VersionsOf(subject);
        int at = Search(versions, version);
        return at < 0
            ? this
            : this with
            {
                Subjects =
                    versions.Length == 1
                        ? Subjects.Remove(subject)
                        : Subjects.SetItem(subject, [.. versions.AsSpan(..at), .. versions.AsSpan((at + 1)..)]),
                ById = Without(ById, (versions[at].Context, versions[at].Id), versions[at]),
                ByGuid = Without(ByGuid, versions[at].Guid, versions[at]),
            };
    }

    private readonly record struct Number(int Version) : IComparable<SchemaVersion>
    {
        public int CompareTo(SchemaVersion? other) => Version.CompareTo(other!.Version);
    }
}
