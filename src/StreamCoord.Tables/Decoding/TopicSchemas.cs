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

    /// <summary>Whether every value must have a schema.</summary>
    public bool AreExpected { get; } = strategy != SubjectStrategy.TopicName || FindLatestVersion(state, topic) is not null;

    /// <summary>Returns the subject's latest schema, if it has a usable one.</summary>
    public (ParsedSchema Schema, int Id)? FindLatest()
    {
        try
        {
            return strategy == SubjectStrategy.TopicName && FindLatestVersion(state, topic) is { } latest
                ? (parser.Parse(state, latest), latest.Id)
                : null;
        }
        catch (SchemaException)
        {
            return null;
        }
    }

    /// <summary>Returns why a value, which begins with its schema id, has none of the topic's schemas; otherwise null.</summary>
    public string? FindProblem(ReadOnlySpan<byte> value) => _check.Check(value)?.Message;

    /// <summary>Returns the schema of a value that has no problem.</summary>
    /// <exception cref="SchemaException">The registry's text cannot be parsed.</exception>
    public (ParsedSchema Schema, int Id) Parse(SchemaId id)
    {
        SchemaVersion version = strategy == SubjectStrategy.TopicName ? id.FindIn(state, SubjectOf(topic))! : id.FindAll(state)[0];
        return (parser.Parse(state, version), version.Id);
    }

    private static string SubjectOf(string topic) => SubjectStrategy.TopicName.SubjectOf(topic, isKey: false);

    private static SchemaVersion? FindLatestVersion(RegistryState state, string topic) =>
        state.Find(state.Locate(state.FollowAlias(SubjectOf(topic))), RegistryQueries.Latest);
}
