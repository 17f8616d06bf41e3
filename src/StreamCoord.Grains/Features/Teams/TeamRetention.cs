using System.Collections.Concurrent;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Teams;

/// <summary>
/// Reports the topics that keep records longer than their team may, because the limit came later or a default has risen. Thread-safe.
/// </summary>
internal sealed class TeamRetention(ISecurityStore security, TopicImages images, BrokerSettingsInForce settings)
    : ILifecycleParticipant<ISiloLifecycle>,
        IProblemSource
{
    private const int NamedMax = 5;

    private static readonly Dictionary<string, string> NoConfigs = [];

    private static readonly ProblemKind TooLong = new("team-retention", SubjectKinds.Team, "Records are kept longer than the team may.")
    {
        HasNames = true,
    };

    // The own configs of the topics that have some.
    private readonly ConcurrentDictionary<string, IReadOnlyDictionary<string, string>> _configs = new();

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            TeamSet teams = security.Current.Acls.Teams;
            return !teams.All.Any(team => team.MaxRetentionMs is not null) || !settings.Loaded.IsCompleted
                ? []
                : from topic in images.List()
                let team = teams.OfTopic(topic)
                where team?.CheckRetention(topic, null, settings.Current.Complete(_configs.GetValueOrDefault(topic, NoConfigs))) is not null
                group topic by team into same
                select Describe(same.Key, [.. same.Order(StringComparer.Ordinal)]);
        }
    }

    public void Participate(ISiloLifecycle lifecycle) => images.Refreshed += Note;

    private static ClusterProblem Describe(Team team, string[] topics) =>
        TooLong.Of(
            team.Name,
            $"The {TopicConfigs.RetentionMs} of topics of the team '{team.Name}' is above its limit of {team.MaxRetentionMs}: "
                + $"{string.Join(", ", topics.Take(NamedMax))}{(topics.Length > NamedMax ? $" and {topics.Length - NamedMax} more" : "")}. "
                + "Lower it, which deletes older records, or raise the limit.",
            $"teams describe {ProblemKind.Escape(team.Name)}"
        );

    private void Note(string topic, StoredTopic? stored)
    {
        if (stored is { Configs.Count: > 0 })
        {
            _configs[topic] = stored.Configs;
        }
        else
        {
            _configs.TryRemove(topic, out _);
        }
    }
}
