using StreamCoord.Figures;
using StreamCoord.Security;

namespace StreamCoord.Grains.Teams;

/// <summary>Adds up the logs of each team. A partition whose leader does not report keeps its last size. Pure; not thread-safe.</summary>
internal sealed class TeamSizes
{
    private readonly Dictionary<(TopicId Topic, int Partition), long> _sizeBytes = [];

    /// <summary>Returns the stored bytes by prefix, and forgets the topics that are not given.</summary>
    /// <param name="topics">The topics that count, with their teams.</param>
    /// <param name="logs">What the leaders have reported. During a leader change, two may report one partition.</param>
    public Dictionary<string, long> Add(IReadOnlyDictionary<TopicId, Team> topics, IEnumerable<LogFigures> logs)
    {
        foreach (LogFigures log in logs)
        {
            _sizeBytes[(log.TopicId, log.Partition)] = log.SizeBytes;
        }
        Dictionary<string, long> sums = [];
        foreach (((TopicId Topic, int Partition) key, long sizeBytes) in _sizeBytes)
        {
            if (topics.TryGetValue(key.Topic, out Team? team))
            {
                sums[team.Prefix] = sums.GetValueOrDefault(team.Prefix) + sizeBytes;
            }
            else
            {
                _sizeBytes.Remove(key);
            }
        }
        return sums;
    }
}
