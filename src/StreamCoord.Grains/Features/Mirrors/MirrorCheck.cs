using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Checks a source before it is mirrored. Changes nothing on either side. Thread-safe.</summary>
internal sealed class MirrorCheck(MirrorServices services)
{
    private const int MirrorsMax = 32;
    private const int NameCharactersMax = 200_000;
    private const int ProbesMax = 8;

    public static void RequireSameCluster(StoredMirror mirror, RemoteMetadata metadata)
    {
        if (metadata.ClusterId != mirror.SourceClusterId)
        {
            throw new MirrorException(
                ErrorCode.PolicyViolation,
                $"The source's address leads to cluster '{metadata.ClusterId}', but the mirror copies '{mirror.SourceClusterId}'. "
                    + "Correct it with 'streamcoord mirror alter', or fail over."
            );
        }
    }

    public static IEnumerable<string> FindMissing(IEnumerable<string> topics, RemoteMetadata metadata) =>
        topics.Except(metadata.Topics.Keys).Select(topic => $"Topic '{topic}' is not at the source, or the mirror's user may not see it.");

    public void Validate(MirrorSettings settings)
    {
        string[] names = [.. settings.Topics ?? [], .. settings.ExcludedTopics ?? [], .. settings.ZNodes ?? []];
        Require(!names.Any(string.IsNullOrEmpty), "A topic or path must not be empty.");
        Require(names.Sum(name => name.Length) <= NameCharactersMax, "The list of topics is too long. Use patterns.");
        Require(settings.BytesPerSecond is null or >= 0, "The limit in bytes per second must be 0 or more.");
        _ = services.SelectionOf(settings);
    }

    public async Task RequireRoomAsync()
    {
        Require(
            (await services.Tree.ListAsync(MirrorStore.Root)).Count < MirrorsMax,
            $"A cluster has at most {MirrorsMax} mirrors. Delete one."
        );
    }

    /// <summary>Throws for what must be corrected before a mirror is created. Also returns the problems with its znodes.</summary>
    public async Task<(RemoteMetadata Metadata, IReadOnlyList<string> Problems)> ConnectAsync(
        KafkaCluster source,
        MirrorSettings settings,
        CancellationToken stop
    )
    {
        Validate(settings);
        RemoteMetadata metadata = await source.ReadMetadataAsync(null, stop);
        Require(
            metadata.ClusterId != services.Identity.ClusterId,
            "The source has this cluster's id. Give the address of another cluster."
        );
        return (metadata, settings.ZNodes is [_, ..] roots ? await services.ZNodes.CheckAsync(source, roots, stop) : []);
    }

    public async Task<MirrorForecast> ForecastAsync(KafkaCluster source, MirrorSettings settings, CancellationToken stop)
    {
        (RemoteMetadata metadata, IReadOnlyList<string> znodeProblems) = await ConnectAsync(source, settings, stop);
        TopicSelection selection = services.SelectionOf(settings);
        SourceSurvey survey = await SourceSurvey.ReadAsync(source, metadata, settings, selection.Includes, services.Attempts, stop);
        HashSet<string> topics = [.. survey.Topics.Select(topic => topic.Name)];
        List<string> problems = [.. survey.Problems, .. znodeProblems, .. FindMissing(selection.Named, metadata)];
        long offsets = 0;
        foreach (RemoteTopic[] some in survey.Topics.Chunk(ProbesMax))
        {
            problems.AddRange(
                await services.Attempts.TryEachAsync(
                    some,
                    topic => $"Topic '{topic.Name}'",
                    async topic => Interlocked.Add(ref offsets, await ProbeAsync(source, topic, stop))
                )
            );
            stop.ThrowIfCancellationRequested();
        }
        long? bytes = null;
        // Managed services often hide the sizes.
        _ = await services.Attempts.TryAsync(async () =>
            bytes = (await source.ReadSizesAsync(metadata, stop)).Where(size => topics.Contains(size.Key.Topic)).Sum(size => size.Value)
        );
        AclBinding[] acls =
        [
            .. (survey.Acls ?? []).Where(acl => settings.CopiesAcls != false && CopiedAcls.IsCopied(acl, selection, topics)),
        ];
        return new MirrorForecast(
            metadata.ClusterId,
            topics.Count,
            survey.Topics.Sum(topic => topic.Partitions.Count),
            offsets,
            bytes,
            survey.Groups.Count(group => group.ReadsAny(topics.Contains)),
            acls.Length,
            [.. problems],
            [.. await FindLeftBehindAsync(source, survey, acls.Length, stop)]
        )
        {
            Advice =
            [
                .. CopiedAcls.FindEmptyRoles(acls, services.Security.Current.Acls),
                .. FindAdvice(survey, topics, [.. metadata.Topics.Keys.Where(IsOfStreamsApp).Except(topics)]),
            ],
        };
    }

    // Kafka Streams names its internal topics in this way, after the application's id, under either protocol.
    private static bool IsOfStreamsApp(string topic) =>
        topic.EndsWith("-changelog", StringComparison.Ordinal) || topic.EndsWith("-repartition", StringComparison.Ordinal);

    private static IEnumerable<string> FindAdvice(SourceSurvey survey, HashSet<string> topics, string[] omittedStreamsTopics)
    {
        if (survey.Fence.Advise(topics) is { } fence)
        {
            yield return fence;
        }
        foreach (
            RemoteGroup group in survey
                .Groups.Where(group => group.ReadsAny(topics.Contains))
                .OrderBy(group => group.Id, StringComparer.Ordinal)
        )
        {
            if (Array.FindAll(omittedStreamsTopics, topic => topic.StartsWith($"{group.Id}-", StringComparison.Ordinal)) is [_, ..] omitted)
            {
                yield return $"Kafka Streams application '{group.Id}' would continue here without its state, because its offsets are "
                    + $"copied and these topics are not: {string.Join(", ", omitted.Order(StringComparer.Ordinal))}. Add them.";
            }
            if (group.IsShare && !survey.GroupConfigs.ContainsKey(group.Id))
            {
                yield return QueueSync.DescribeHidden(group.Id);
            }
            if (group.IsStreams)
            {
                yield return $"Group '{group.Id}' is a streams group. If it has standbys, set streams.num.standby.replicas for it here.";
            }
            if (group.FinishedAhead.Where(each => topics.Contains(each.Key.Topic)).Sum(each => each.Value) is > 0 and var count)
            {
                yield return CopiedOffsets.DescribeRepeats(group.Id, count);
            }
        }
    }

    private static void Require(bool holds, string problem) =>
        MirrorException.ThrowIfFailed(holds ? ErrorCode.None : ErrorCode.InvalidRequest, problem);

    // Reads each partition's oldest batch, which shows a missing permission or an old format. Returns the offsets to copy.
    private async Task<long> ProbeAsync(KafkaCluster source, RemoteTopic topic, CancellationToken stop)
    {
        TopicReply here = await services.Grains.GetGrain<ITopicGrain>(topic.Name).Describe();
        string? conflict = here.Topic is { } local
            ? await TopicSync.FindConflictAsync(services.Grains, local, topic, mayTruncate: false)
            : (
                await services
                    .Grains.GetGrain<ITopicGrain>(topic.Name)
                    .Create(new(topic.Partitions.Count, null, new Dictionary<string, string>(), ValidateOnly: true))
            ).Message;
        Require(conflict is null, conflict!);
        Dictionary<TopicPartition, Offset> starts = await source.ListOffsetsAsync(topic.Partitions, OffsetTimestamps.Earliest, stop);
        Dictionary<TopicPartition, Offset> ends = await source.ListOffsetsAsync(topic.Partitions, OffsetTimestamps.Latest, stop);
        foreach (RemotePartition partition in topic.Partitions.Select(each => each with { LeaderEpoch = -1 }))
        {
            Offset start = starts[partition.Name];
            RemoteRecords oldest =
                start < ends[partition.Name]
                    ? await source.FetchBatchAsync(partition, start, stop)
                    : await FetchNothingAsync(partition, start);
            Require(oldest.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange, KafkaClientException.Describe(oldest.Error, "fetch"));
            Require(!FetchedBatches.Read(oldest.Bytes).IsOldFormat, FetchedBatches.OldFormatProblem);
        }
        return topic.Partitions.Sum(partition => ends[partition.Name] - starts[partition.Name]);

        async Task<RemoteRecords> FetchNothingAsync(RemotePartition partition, Offset end)
        {
            using RemoteFetch fetch = await source.FetchAsync([(partition, end)], bytesMax: 1, waitMs: 0, stop);
            return fetch.Partitions.GetValueOrDefault(partition.Name) with { Bytes = default };
        }
    }

    private async Task<IEnumerable<string>> FindLeftBehindAsync(
        KafkaCluster source,
        SourceSurvey survey,
        int copiedAcls,
        CancellationToken stop
    )
    {
        string[] topics = [.. survey.Topics.Select(topic => topic.Name)];
        Dictionary<string, RemoteConfig[]> configs = await source.ReadConfigsAsync(topics, names: null, stop);
        (string[] users, int quotas) = ([], 0);
        string? usersProblem = await services.Attempts.TryAsync(async () => users = await source.ListUsersAsync(stop));
        string? quotasProblem = await services.Attempts.TryAsync(async () => quotas = await source.CountQuotasAsync(stop));
        string?[] findings =
        [
            List(
                "Topics that are not selected",
                survey.Metadata.Topics.Values.Where(topic => !topic.IsInternal).Select(topic => topic.Name).Except(topics)
            ),
            List("All settings of the topics for which the source does not allow DescribeConfigs", topics.Except(configs.Keys)),
            .. from topic in configs
            from config in topic.Value
            where config.IsSet && !CopiedConfigs.IsCopied(config) && config.Name != TopicConfigs.Protected
            group topic.Key by config.Name into same
            select List($"The setting {same.Key} of", same),
            usersProblem is null
                ? List("Passwords, which you must set again for", users)
                : "Users and their passwords. The source does not list them.",
            quotasProblem is not null ? "Quotas. The source does not list them."
            : quotas > 0 ? $"The quotas of {quotas} user(s) or client(s). Set them again."
            : null,
            survey.Acls?.Length - copiedAcls is > 0 and var acls
                ? $"{acls} ACL(s), such as those on the cluster or on other topics."
                : null,
            List(
                "The delays and single acknowledgements of the share groups",
                survey.Groups.Where(group => group.IsShare).Select(group => group.Id)
            ),
            topics.Contains(services.Schemas.Topic)
                ? null
                : $"Schemas, because no topic '{services.Schemas.Topic}' is copied. "
                    + "If you have a registry, use 'streamcoord schemas import'.",
            "Replication factors, broker settings, transactional ids, and the transactions that are open at the promotion.",
        ];
        return findings.OfType<string>();

        static string? List(string what, IEnumerable<string> names) =>
            names.Order(StringComparer.Ordinal).ToArray() is [_, ..] all ? $"{what}: {MirrorFindings.Quote(all)}." : null;
    }
}
