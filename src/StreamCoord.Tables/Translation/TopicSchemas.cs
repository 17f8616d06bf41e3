using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Tables.Translation;

/// <summary>The schemas of a topic's keys and values. Not thread-safe.</summary>
internal sealed record TopicSchemas(SubjectSchemas Keys, SubjectSchemas Values);

/// <summary>
/// The schemas that a topic's keys or values may use: those of their subject. Any bytes can begin like the id of another subject's schema,
/// whose field names the table's readers may not be allowed to see. Not thread-safe.
/// </summary>
internal sealed class SubjectSchemas(RegistryState state, SchemaParser parser, string topic, bool isKey, SubjectStrategy strategy)
{
    private readonly SubjectCheck _check = new(state, parser, topic, isKey, strategy);

    public bool IsKey => isKey;

    /// <summary>Whether each type of record has its own subject, in place of <see cref="Subject"/>.</summary>
    public bool IsByRecord => strategy != SubjectStrategy.TopicName;

    public string Subject { get; } = SubjectStrategy.TopicName.SubjectOf(topic, isKey);

    /// <summary>The subject's versions, oldest first. None if the subject depends on the record.</summary>
    public SchemaVersion[] Versions => field ??= IsByRecord ? [] : Array.FindAll(All, version => !version.Deleted);

    /// <summary>A proposed next version.</summary>
    public ParsedSchema? Draft { get; set; }

    /// <summary>Whether every record must have a schema.</summary>
    public bool AreExpected => IsByRecord || Versions.Length > 0 || Draft is not null;

    /// <summary>The versions and the draft.</summary>
    public (ParsedSchema Schema, int Rank)[] Parsed =>
        field ??= [.. Versions.Select(Parse), .. Draft is null ? [] : new[] { (Draft, int.MaxValue) }];

    private SchemaVersion[] All => field ??= state.VersionsOf(state.Locate(state.FollowAlias(Subject)));

    private HashSet<int> Ids => field ??= [.. All.Select(version => version.Id)];

    /// <summary>Whether a version was inferred, and so was a later one. No record is then decoded with it.</summary>
    public bool IsSuperseded(int rank) =>
        Versions.Where(version => version.IsInferred()).SkipLast(Draft is null ? 1 : 0).Any(version => version.Version == rank);

    /// <summary>Returns why bytes, which begin with their schema id, have none of these schemas; otherwise null.</summary>
    public string? FindProblem(ReadOnlySpan<byte> bytes) => _check.Check(bytes)?.Message;

    /// <summary>Returns the id at the start of bytes, if it is one of the subject.</summary>
    public int? FindId(ReadOnlySpan<byte> bytes) => SchemaId.Read(bytes) is { Guid: null, Number: var id } && Ids.Contains(id) ? id : null;

    /// <summary>Whether the registry may have handed out an id. Avro without one can begin with the same bytes.</summary>
    public bool WasIssued(SchemaId id) =>
        id.Guid is null
            ? id.Number > 0 && id.Number <= state.MaxIds.GetValueOrDefault(SubjectNames.DefaultContext)
            : id.FindAll(state).Count > 0;

    /// <summary>Returns the schema of bytes that have no problem.</summary>
    public (ParsedSchema Schema, int Rank) Parse(SchemaId id) => Parse(IsByRecord ? id.FindAll(state)[0] : id.FindIn(state, Subject)!);

    // A later schema has a higher rank. It may have a lower id, if another subject had it first.
    private (ParsedSchema Schema, int Rank) Parse(SchemaVersion version)
    {
        int rank = IsByRecord ? version.Id : version.Version;
        try
        {
            return (parser.Parse(state, version), rank);
        }
        catch (SchemaException invalid)
        {
            // Only its own records are bad.
            return (new UnusableSchema(version.Schema, invalid.Message), rank);
        }
    }
}
