using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Tables.Decoding;

/// <summary>
/// The schemas that a topic's values may use: those of its subject. Any bytes can begin like the id of another subject's schema, whose
/// field names the table's readers may not be allowed to see. Not thread-safe.
/// </summary>
internal sealed class TopicSchemas(RegistryState state, SchemaParser parser, string topic, SubjectStrategy strategy)
{
    private readonly SubjectCheck _check = new(state, parser, topic, isKey: false, strategy);
    private readonly HashSet<int> _keySchemas =
    [
        .. state
            .VersionsOf(state.Locate(state.FollowAlias(SubjectStrategy.TopicName.SubjectOf(topic, isKey: true))))
            .Select(version => version.Id),
    ];

    /// <summary>Whether every value must have a schema.</summary>
    public bool AreExpected { get; } = strategy != SubjectStrategy.TopicName || FindLatestVersion(state, topic) is not null;

    /// <summary>The subject's versions, oldest first. None if the subject depends on the record.</summary>
    public IEnumerable<SchemaVersion> Versions =>
        strategy == SubjectStrategy.TopicName && FindLatestVersion(state, topic) is { } latest
            ? state.VersionsOf(latest.Subject).Where(version => !version.Deleted)
            : [];

    /// <summary>Returns why a value, which begins with its schema id, has none of the topic's schemas; otherwise null.</summary>
    public string? FindProblem(ReadOnlySpan<byte> value) => _check.Check(value)?.Message;

    /// <summary>Returns the id at the start of a key, if it is one of the topic's key subject.</summary>
    public int? FindKeySchema(ReadOnlySpan<byte> key) =>
        SchemaId.Read(key) is { Guid: null, Number: var id } && _keySchemas.Contains(id) ? id : null;

    /// <summary>Returns the schema of a value that has no problem.</summary>
    /// <exception cref="SchemaException">The registry's text cannot be parsed.</exception>
    public (ParsedSchema Schema, int Rank) Parse(SchemaId id) =>
        Parse(strategy == SubjectStrategy.TopicName ? id.FindIn(state, SubjectOf(topic))! : id.FindAll(state)[0]);

    /// <summary>A later schema has a higher rank. It may have a lower id, if another subject had it first.</summary>
    /// <exception cref="SchemaException">The registry's text cannot be parsed.</exception>
    public (ParsedSchema Schema, int Rank) Parse(SchemaVersion version) =>
        (parser.Parse(state, version), strategy == SubjectStrategy.TopicName ? version.Version : version.Id);

    private static string SubjectOf(string topic) => SubjectStrategy.TopicName.SubjectOf(topic, isKey: false);

    private static SchemaVersion? FindLatestVersion(RegistryState state, string topic) =>
        state.Find(state.Locate(state.FollowAlias(SubjectOf(topic))), RegistryQueries.Latest);
}
