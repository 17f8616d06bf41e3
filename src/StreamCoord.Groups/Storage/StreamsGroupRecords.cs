using System.Collections.Immutable;
using System.Globalization;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Streams;

namespace StreamCoord.Groups.Storage;

/// <summary>
/// Encodes streams groups in <c>__consumer_offsets</c>, in Kafka's formats (keys 17 and 19 to 23, values of version 0), because Kafka's
/// tools read that topic. Unknown tagged fields are skipped. The hash of the topics has its own algorithm. Pure.
/// </summary>
internal static class StreamsGroupRecords
{
    private const short MarkKey = 17;
    private const short MemberKey = 19;
    private const short TargetEpochKey = 20;
    private const short TargetKey = 21;
    private const short ProgressKey = 22;
    private const short TopologyKey = 23;
    private const short ValueVersion = 0;
    private const uint ConfigsTag = 1;
    private const uint AssignedAtTag = 0;
    private const string StandbysConfig = "num.standby.replicas";
    private const sbyte IsThere = 1;
    private const sbyte IsNull = -1;

    /// <summary>Kafka numbers the states of these members from 1, and those of a consumer group's from 0.</summary>
    private const int FirstState = 1;

    public static byte[] Key(string groupId, StreamsGroupChange change)
    {
        (short kind, string? memberId) = change switch
        {
            StreamsGroupChange.Mark => (MarkKey, (string?)null),
            StreamsGroupChange.Member member => (MemberKey, member.MemberId),
            StreamsGroupChange.TargetEpoch => (TargetEpochKey, null),
            StreamsGroupChange.Target target => (TargetKey, target.MemberId),
            StreamsGroupChange.Progress progress => (ProgressKey, progress.MemberId),
            StreamsGroupChange.Topology => (TopologyKey, null),
            _ => throw new ArgumentOutOfRangeException(nameof(change)),
        };
        return GroupRecords.Key(kind, groupId, memberId);
    }

    /// <summary>Encodes the value of a change; null for a tombstone.</summary>
    public static byte[]? Value(StreamsGroupChange change)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(ValueVersion);
        switch (change)
        {
            case StreamsGroupChange.Mark { Value: { } mark }:
                WriteMark(writer, mark);
                break;
            case StreamsGroupChange.Member { Value: { } member }:
                WriteMember(writer, member);
                break;
            case StreamsGroupChange.TargetEpoch { Value: { } epoch }:
                writer.Int32(epoch.Value);
                writer.NoTags();
                break;
            case StreamsGroupChange.Target { Value: { } target }:
                WriteTasks(writer, target, null);
                writer.NoTags();
                break;
            case StreamsGroupChange.Progress { Value: { } progress }:
                WriteProgress(writer, progress);
                break;
            case StreamsGroupChange.Topology { Value: { } topology }:
                TopologyRecord.Write(writer, topology);
                break;
            default:
                return null;
        }
        return writer.ToArray();
    }

    /// <summary>Reads a record of a streams group; null if its key is of another kind.</summary>
    /// <exception cref="GroupFormatException">The record is malformed or has a newer version.</exception>
    public static (string GroupId, StreamsGroupChange Change)? Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone)
    {
        var keys = new RecordSpanReader(key);
        short kind = keys.Int16();
        if (kind is not (MarkKey or (>= MemberKey and <= TopologyKey)))
        {
            return null;
        }
        string groupId = keys.String();
        var values = new FlexibleSpanReader(value);
        if (!isTombstone && values.Int16() is var version && version != ValueVersion)
        {
            throw new GroupFormatException($"A streams group record has version {version}; this build supports version {ValueVersion}.");
        }
        return (
            groupId,
            kind switch
            {
                MarkKey => new StreamsGroupChange.Mark(isTombstone ? null : ReadMark(ref values)),
                MemberKey => new StreamsGroupChange.Member(keys.String(), isTombstone ? null : ReadMember(ref values)),
                TargetEpochKey => new StreamsGroupChange.TargetEpoch(isTombstone ? null : new GroupEpoch(values.Int32())),
                TargetKey => new StreamsGroupChange.Target(keys.String(), isTombstone ? null : ReadTasks(ref values, [], default)),
                ProgressKey => new StreamsGroupChange.Progress(keys.String(), isTombstone ? null : ReadProgress(ref values)),
                _ => new StreamsGroupChange.Topology(isTombstone ? null : TopologyRecord.Read(ref values)),
            }
        );
    }

    private static void WriteMark(FlexibleBytesWriter writer, StreamsGroupMark mark)
    {
        writer.Int32(mark.Epoch.Value);
        writer.Int64(mark.TopicsHash);
        var configs = new FlexibleBytesWriter();
        TopologyRecord.WritePairs(configs, [new(StandbysConfig, mark.Standbys.ToString(CultureInfo.InvariantCulture))]);
        writer.Varint(1);
        writer.Tagged(ConfigsTag, configs.ToArray());
    }

    private static StreamsGroupMark ReadMark(ref FlexibleSpanReader reader)
    {
        (var epoch, long hash) = (new GroupEpoch(reader.Int32()), reader.Int64());
        ReadOnlySpan<byte> tagged = reader.Tag(ConfigsTag);
        var configs = new FlexibleSpanReader(tagged);
        string? text = tagged.IsEmpty
            ? null
            : TopologyRecord.ReadPairs(ref configs).FirstOrDefault(pair => pair.Key == StandbysConfig).Value;
        return new StreamsGroupMark(epoch, hash, int.TryParse(text, CultureInfo.InvariantCulture, out int standbys) ? standbys : 0);
    }

    private static void WriteMember(FlexibleBytesWriter writer, StreamsMember member)
    {
        writer.String(member.InstanceId);
        writer.String(member.RackId);
        writer.String(member.ClientId);
        writer.String(member.ClientHost);
        writer.Int32(member.RebalanceTimeoutMs);
        writer.Int32(member.TopologyEpoch);
        writer.String(member.ProcessId);
        writer.Int8(member.Endpoint is null ? IsNull : IsThere);
        if (member.Endpoint is { } endpoint)
        {
            writer.String(endpoint.Host);
            writer.Int16(unchecked((short)endpoint.Port));
            writer.NoTags();
        }
        TopologyRecord.WritePairs(writer, member.Tags);
        writer.NoTags();
    }

    private static StreamsMember ReadMember(ref FlexibleSpanReader reader)
    {
        string? instanceId = reader.NullableString();
        (string? rackId, string clientId, string clientHost) = (reader.NullableString(), reader.String(), reader.String());
        (int rebalanceTimeoutMs, int topologyEpoch, string processId) = (reader.Int32(), reader.Int32(), reader.String());
        StreamsEndpoint? endpoint = null;
        if (reader.Int8() == IsThere)
        {
            endpoint = new StreamsEndpoint(reader.String(), unchecked((ushort)reader.Int16()));
            reader.SkipTags();
        }
        return new StreamsMember(processId, rebalanceTimeoutMs, topologyEpoch)
        {
            InstanceId = instanceId,
            RackId = rackId,
            ClientId = clientId,
            ClientHost = clientHost,
            Endpoint = endpoint,
            Tags = TopologyRecord.ReadPairs(ref reader),
        };
    }

    private static void WriteProgress(FlexibleBytesWriter writer, TaskProgress progress)
    {
        writer.Int32(progress.Epoch.Value);
        writer.Int32(progress.PreviousEpoch.Value);
        writer.Int8((sbyte)(progress.State + FirstState));
        WriteTasks(writer, progress.Assigned, progress.AssignedAt);
        WriteTasks(writer, progress.Revoking, progress.AssignedAt);
        writer.NoTags();
    }

    private static TaskProgress ReadProgress(ref FlexibleSpanReader reader)
    {
        (var epoch, var previous) = (new GroupEpoch(reader.Int32()), new GroupEpoch(reader.Int32()));
        var state = (MemberState)(reader.Int8() - FirstState);
        Dictionary<StreamsTask, GroupEpoch> at = [];
        return Enum.IsDefined(state)
            ? new TaskProgress(epoch, previous, state, ReadTasks(ref reader, at, epoch), ReadTasks(ref reader, at, epoch), at)
            : throw new GroupFormatException($"A streams group member has the state {(int)state + FirstState}, which this build lacks.");
    }

    // Three lists: the active, standby and warm-up tasks.
    private static void WriteTasks(
        FlexibleBytesWriter writer,
        ImmutableSortedSet<StreamsTask> tasks,
        IReadOnlyDictionary<StreamsTask, GroupEpoch>? assignedAt
    )
    {
        foreach (bool isStandby in (bool[])[false, true])
        {
            StreamsTask[][] parts =
            [
                .. tasks.Where(task => task.IsStandby == isStandby).GroupBy(task => task.Subtopology, (_, same) => same.ToArray()),
            ];
            writer.Array(parts, part =>
            {
                writer.String(part[0].Subtopology);
                writer.Array(part, task => writer.Int32(task.Partition));
                if (isStandby || assignedAt is null)
                {
                    writer.NoTags();
                    return;
                }
                var epochs = new FlexibleBytesWriter();
                epochs.Array(part, task => epochs.Int32(assignedAt[task].Value));
                writer.Varint(1);
                writer.Tagged(AssignedAtTag, epochs.ToArray());
            });
        }
        writer.Count(0);
    }

    private static ImmutableSortedSet<StreamsTask> ReadTasks(
        ref FlexibleSpanReader reader,
        Dictionary<StreamsTask, GroupEpoch> assignedAt,
        GroupEpoch memberEpoch
    )
    {
        List<StreamsTask> tasks = [];
        // A warm-up task is a standby that is meant to become active.
        foreach (bool isStandby in (bool[])[false, true, true])
        {
            for (int left = reader.Count(); left > 0; left--)
            {
                (string subtopology, int[] partitions) = (reader.String(), reader.Array(static (ref each) => each.Int32()));
                ReadOnlySpan<byte> tagged = reader.Tag(AssignedAtTag);
                int[] epochs = tagged.IsEmpty ? [] : new FlexibleSpanReader(tagged).Array(static (ref each) => each.Int32());
                foreach ((int index, int partition) in partitions.Index())
                {
                    tasks.Add(new StreamsTask(subtopology, partition, isStandby));
                    if (!isStandby)
                    {
                        assignedAt[tasks[^1]] = index < epochs.Length ? new GroupEpoch(epochs[index]) : memberEpoch;
                    }
                }
            }
        }
        return [.. tasks];
    }
}
