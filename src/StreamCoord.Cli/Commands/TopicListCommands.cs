using System.CommandLine;
using System.Globalization;
using System.Text.Json.Serialization;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Commands;

/// <summary><c>topics list</c> and <c>topics describe</c>.</summary>
internal static class TopicListCommands
{
    public static readonly Option<bool> Long = new("--long", "-l")
    {
        Description = "Also show sizes and readers. The default in a terminal, but not for a pipe.",
    };

    public static (Command, CommandLine.CommandAction) List() =>
        (new Command("list", "List topics, excluding internal ones.") { Long }, ListAsync);

    public static async Task<int> DescribeAsync(Invocation call, IEnumerable<string> topics)
    {
        List<DescribedTopic> described = [];
        foreach (string topic in topics)
        {
            described.Add(await DescribeAsync(call, topic));
        }
        call.Print(described, () => described.ForEach(topic => Print(call.Out, topic, call.Value(Long) || call.Terminal.ShowsTables)));
        return ExitCodes.Done;
    }

    /// <summary>The offsets, the sizes and the usage are null where a leader is down.</summary>
    public static async Task<DescribedTopic> DescribeAsync(Invocation call, string topic)
    {
        KafkaTopic described = await call.SendAsync(v3 => v3.Topic(topic));
        Dictionary<string, string> configs = (await call.ListAsync(v3 => v3.TopicConfigs(topic).List()))
            .Where(config => config.Source == "DYNAMIC_TOPIC_CONFIG")
            .ToDictionary(config => config.Name, config => config.Value);
        TopicUsage? usage = await FindUsageAsync(call, topic);
        Dictionary<int, PartitionSummary> figures = usage is null
            ? []
            : (await call.ListAllAsync(TopicApi.Partitions(topic))).ToDictionary(each => each.Partition);
        List<DescribedPartition> partitions = [];
        foreach (int partition in await TopicCommands.ListPartitionsAsync(call, topic))
        {
            KafkaReplica[] replicas = await call.ListAsync(v3 => v3.Replicas(topic, partition));
            PartitionSummary? log = figures.GetValueOrDefault(partition);
            partitions.Add(
                new DescribedPartition(
                    partition,
                    replicas.FirstOrDefault(replica => replica.IsLeader)?.BrokerId,
                    [.. replicas.Select(replica => replica.BrokerId)],
                    [.. replicas.Where(replica => replica.IsInSync).Select(replica => replica.BrokerId)],
                    log?.StartOffset,
                    log?.EndOffset,
                    log?.SizeBytes
                )
            );
        }
        return new(topic, described.IsInternal, described.PartitionsCount, described.ReplicationFactor, configs, partitions, usage)
        {
            KeyIndex = TopicConfigs.HasKeyIndex(configs) ? await call.FindAsync(KeyApi.Index(topic)) : null,
        };
    }

    /// <summary>Returns null if the silo cannot tell, which must not keep a topic from being described or deleted.</summary>
    public static async Task<TopicUsage?> FindUsageAsync(Invocation call, string topic)
    {
        try
        {
            return await call.SendAsync(TopicApi.Usage(topic));
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            return null;
        }
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        if (!call.Value(Long) && (call.IsJson || !call.Terminal.ShowsTables))
        {
            string[] names = await TopicCommands.ListNamesAsync(call);
            call.Print(names, () => Array.ForEach(names, call.Out.WriteLine));
            return ExitCodes.Done;
        }
        List<TopicSummary> topics = await call.ListAllAsync(TopicApi.List().With(sort: "name"));
        var columns = new Columns("TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", "GROUPS", "QUEUES", "LAG", "SIZE", "TRAITS");
        foreach (TopicSummary topic in topics)
        {
            columns.Add(
                topic.Name,
                topic.Partitions,
                topic.ReplicationFactor,
                topic.Unmeasured > 0 ? null : topic.Records,
                topic.AreGroupsIncomplete ? null : topic.Groups,
                topic.AreGroupsIncomplete ? null : topic.Queues,
                topic.IsLagIncomplete || topic.Groups == 0
                    ? null
                    : $"{(topic.UncommittedRecords > 0 ? "<=" : "")}{topic.LagRecords + topic.UncommittedRecords}",
                topic.Unmeasured > 0 ? null : Amounts.Size(topic.SizeBytes),
                string.Join(',', topic.Traits ?? [])
            );
        }
        call.Print(topics, () => columns.WriteTo(call.Out));
        return topics.Exists(topic => topic.Unmeasured > 0 || topic.AreGroupsIncomplete || topic.IsLagIncomplete)
            ? throw CliException.Partial("figures")
            : ExitCodes.Done;
    }

    // The short form is that of kafka-topics, which scripts parse.
    private static void Print(TextWriter writer, DescribedTopic topic, bool isLong)
    {
        string configs = string.Join(',', topic.Configs.Select(config => $"{config.Key}={config.Value}"));
        writer.WriteLine(
            $"Topic: {topic.Topic}\tPartitionCount: {topic.PartitionCount}"
                + $"\tReplicationFactor: {topic.ReplicationFactor}\tConfigs: {configs}"
        );
        foreach (DescribedPartition each in topic.Partitions)
        {
            writer.WriteLine(
                $"\tTopic: {topic.Topic}\tPartition: {each.Partition}"
                    + $"\tLeader: {each.Leader?.ToString(CultureInfo.InvariantCulture) ?? "none"}"
                    + $"\tReplicas: {string.Join(',', each.Replicas)}\tIsr: {string.Join(',', each.Isr)}"
                    + (
                        isLong && each.SizeBytes is { } size
                            ? $"\tStart: {each.StartOffset}\tEnd: {each.EndOffset}\tSize: {Amounts.Size(size)}"
                            : ""
                    )
            );
        }
        if (topic.KeyIndex is { } index)
        {
            writer.WriteLine(ForeignText.OneLine($"Key index: {index.Describe()}"));
        }
        if (isLong && topic.Usage is { } usage)
        {
            string[] lines =
            [
                $"Stored: {usage.DescribeSize()}. {usage.Policy}",
                .. usage.Writers.Select(each => $"Written by {each.Description}."),
                .. usage.Readers.Select(each => $"Read by {each.Description}."),
                .. usage.Subjects.Select(subject => $"Schema: {subject}."),
            ];
            Array.ForEach(lines, line => writer.WriteLine(ForeignText.OneLine(line)));
        }
    }

    internal sealed record DescribedTopic(
        string Topic,
        bool IsInternal,
        int PartitionCount,
        int ReplicationFactor,
        Dictionary<string, string> Configs,
        List<DescribedPartition> Partitions,
        TopicUsage? Usage
    )
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public KeyIndexSummary? KeyIndex { get; init; }
    }

    internal sealed record DescribedPartition(
        int Partition,
        int? Leader,
        int[] Replicas,
        int[] Isr,
        long? StartOffset,
        long? EndOffset,
        long? SizeBytes
    );
}
