using System.Collections.Concurrent;
using StreamCoord.Backups;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Backups;

/// <summary>Reports the topics that are being restored, so that an interrupted restore is noticed. Thread-safe.</summary>
internal sealed class UnfinishedRestores : ILifecycleParticipant<ISiloLifecycle>, IProblemSource
{
    private static readonly ProblemKind Unfinished = new(
        "restore-unfinished",
        SubjectKinds.Topic,
        "Consumers see only some of its records."
    );

    private readonly ConcurrentDictionary<string, ClusterProblem> _byTopic = new();

    public UnfinishedRestores(TopicImages images) => images.Refreshed += See;

    public IEnumerable<ClusterProblem> Problems => _byTopic.Values;

    // A participant is created before the topics are first read, which is all that this needs.
    public void Participate(ISiloLifecycle lifecycle) { }

    private void See(string name, StoredTopic? topic)
    {
        if (topic is { IsBeingDeleted: false } && RestoreMark.IdOf(topic.Configs) is not null)
        {
            _byTopic[name] = Unfinished.Of(
                name,
                $"The restore of topic '{name}' is unfinished. If its command has stopped, run it again or delete the topic."
            );
        }
        else
        {
            _byTopic.TryRemove(name, out _);
        }
    }
}
