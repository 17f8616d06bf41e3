using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Security;

namespace StreamCoord.Grains.Teams;

/// <summary>The JSON of all teams. They share one znode, whose version keeps concurrent changes from overlapping. Immutable.</summary>
internal sealed record TeamsNode(int Version, IReadOnlyList<TeamNode?>? Teams)
{
    public const string Path = "/streamcoord/teams";

    private const int NewestVersion = 1;

    public static byte[] Write(TeamSet teams) =>
        JsonSerializer.SerializeToUtf8Bytes(new TeamsNode(NewestVersion, [.. teams.All.Select(TeamNode.Of)]), KafkaJson.Default.TeamsNode);

    /// <summary>Returns null unless the data is a list of valid teams that do not overlap.</summary>
    public static TeamSet? TryRead(ReadOnlySpan<byte> json)
    {
        try
        {
            if (JsonSerializer.Deserialize(json, KafkaJson.Default.TeamsNode) is not { Version: NewestVersion, Teams: { } nodes })
            {
                return null;
            }
            var teams = new TeamSet(nodes.Select(node => node?.ToTeam()).OfType<Team>().DistinctBy(team => team.Name));
            return teams.All.Count == nodes.Count && teams.All.All(team => teams.Check(team) is null) ? teams : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>The JSON of one <see cref="Team"/>.</summary>
internal sealed record TeamNode(
    string? Name,
    string? Prefix,
    string? Subtree,
    int? MaxPartitions,
    long? MaxRetentionMs,
    long? MaxStoredBytes
)
{
    public static TeamNode Of(Team team) =>
        new(team.Name, team.Prefix, team.Subtree, team.MaxPartitions, team.MaxRetentionMs, team.MaxStoredBytes);

    public Team? ToTeam() =>
        Name is null || Prefix is null
            ? null
            : new(Name, Prefix)
            {
                Subtree = Subtree,
                MaxPartitions = MaxPartitions,
                MaxRetentionMs = MaxRetentionMs,
                MaxStoredBytes = MaxStoredBytes,
            };
}
