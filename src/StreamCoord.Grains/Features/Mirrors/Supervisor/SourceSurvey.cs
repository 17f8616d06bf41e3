using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>What a source has for a mirror, read at one time. Immutable.</summary>
/// <param name="Metadata">All of its topics and brokers.</param>
/// <param name="Topics">The topics that are or should be mirrored.</param>
/// <param name="Configs">Their settings, as far as the source shows them.</param>
/// <param name="Groups">Its groups.</param>
/// <param name="Acls">Its ACLs; null if it has no authorization or they could not be read.</param>
/// <param name="Problems">Why groups or ACLs that the mirror needs could not be read.</param>
internal sealed record SourceSurvey(
    RemoteMetadata Metadata,
    RemoteTopic[] Topics,
    Dictionary<string, RemoteConfig[]> Configs,
    List<RemoteGroup> Groups,
    AclBinding[]? Acls,
    List<string> Problems
)
{
    /// <summary>The names of the <see cref="Topics"/>.</summary>
    public IReadOnlySet<string> Names { get; } = Topics.Select(topic => topic.Name).ToHashSet();

    public required SourceFence Fence { get; init; }

    /// <summary>The settings of the share groups that read these topics, as far as the source shows them.</summary>
    public required IReadOnlyDictionary<string, RemoteConfig[]> GroupConfigs { get; init; }

    public static async Task<SourceSurvey> ReadAsync(
        KafkaCluster source,
        RemoteMetadata metadata,
        MirrorSettings settings,
        Func<RemoteTopic, bool> isWanted,
        Attempts attempts,
        CancellationToken stop
    )
    {
        RemoteTopic[] topics = [.. metadata.Topics.Values.Where(topic => topic.Partitions.Count > 0 && isWanted(topic))];
        Dictionary<string, RemoteConfig[]> configs = await source.ReadConfigsAsync(
            topics.Select(topic => topic.Name),
            [.. CopiedConfigs.Names, TopicConfigs.Protected],
            stop
        );
        List<RemoteGroup> groups = [];
        Dictionary<string, RemoteConfig[]> groupConfigs = [];
        List<string> problems = [];
        if (settings.CopiesGroups != false && await attempts.TryAsync(ReadGroupsAsync) is { } groupProblem)
        {
            problems.Add($"Group offsets are not copied: {groupProblem} To do without them, use --groups false.");
        }
        AclBinding[]? acls = null;
        string? aclProblem = await attempts.TryAsync(async () => acls = await source.ReadAclsAsync(stop));
        if (aclProblem is not null && settings.CopiesAcls != false)
        {
            problems.Add($"ACLs are not copied: {aclProblem} To do without them, use --acls false.");
        }
        stop.ThrowIfCancellationRequested();
        return new SourceSurvey(metadata, topics, configs, groups, acls, problems)
        {
            Fence = new(acls, HasNoAuthorizer: acls is null && aclProblem is null),
            GroupConfigs = groupConfigs,
        };

        async Task ReadGroupsAsync()
        {
            List<RemoteGroup>[] found = await Task.WhenAll(metadata.Brokers.Select(broker => source.ReadGroupsAsync(broker, stop)));
            HashSet<string> names = [.. topics.Select(topic => topic.Name)];
            groupConfigs = await source.ReadGroupConfigsAsync(
                found
                    .SelectMany(some => some)
                    .Where(group => group.IsShare && group.ReadsAny(names.Contains))
                    .Select(group => group.Id)
                    .Distinct(),
                stop
            );
            groups = [.. found.SelectMany(some => some)];
        }
    }
}
