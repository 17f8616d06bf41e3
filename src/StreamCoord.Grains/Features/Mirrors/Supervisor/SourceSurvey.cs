using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;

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
    public required SourceFence Fence { get; init; }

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
            CopiedConfigs.Names,
            stop
        );
        List<RemoteGroup> groups = [];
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
        };

        async Task ReadGroupsAsync() =>
            groups = [
                .. (await Task.WhenAll(metadata.Brokers.Select(broker => source.ReadGroupsAsync(broker, stop)))).SelectMany(some => some),
            ];
    }
}
