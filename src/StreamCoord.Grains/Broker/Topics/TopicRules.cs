using StreamCoord.Coordination;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Validates topic requests. Each check returns an error reply, or null if the request is valid. Pure.</summary>
internal static class TopicRules
{
    /// <summary>Whether a client may create or change a topic of that name.</summary>
    public static TopicReply? CheckName(string name)
    {
        if (TopicName.Check(name) is { } problem)
        {
            return TopicReply.Refused(ErrorCode.InvalidTopicException, problem);
        }
        return TopicName.IsInternal(name)
            ? TopicReply.Refused(
                ErrorCode.InvalidTopicException,
                $"'{name}' is an internal topic: clients cannot create, change or delete it. Choose another name."
            )
            : null;
    }

    public static TopicReply? CheckNew(
        int partitionCount,
        short replicationFactor,
        int nodeCount,
        IReadOnlyCollection<KeyValuePair<string, string>> configs
    )
    {
        if (CheckPartitionCount(partitionCount) is { } badCount)
        {
            return badCount;
        }
        return CheckNodes(replicationFactor, nodeCount) ?? CheckConfigs(configs);
    }

    /// <summary>Like <see cref="CheckNew"/>, for a manual replica assignment.</summary>
    public static TopicReply? CheckAssigned(
        IReadOnlyList<IReadOnlyList<NodeId>> assignments,
        IReadOnlyCollection<NodeId> alive,
        int factor,
        IReadOnlyCollection<KeyValuePair<string, string>> configs
    ) => CheckPartitionCount(assignments.Count) ?? CheckAssignments(assignments, alive, factor) ?? CheckConfigs(configs);

    /// <summary>Checks that all partitions have the same number of replicas, on distinct live nodes.</summary>
    public static TopicReply? CheckAssignments(
        IReadOnlyList<IReadOnlyList<NodeId>> assignments,
        IReadOnlyCollection<NodeId> alive,
        int factor
    )
    {
        foreach (IReadOnlyList<NodeId> nodes in assignments)
        {
            string? problem =
                nodes.Count == 0 ? "A partition needs at least one replica."
                : nodes.Count != factor
                    ? $"A partition is assigned to {nodes.Count} brokers and others to {factor}: all must have the same number of replicas."
                : nodes.Distinct().Count() < nodes.Count ? $"A partition is assigned to a broker twice: {string.Join(", ", nodes)}."
                : nodes.Where(node => !alive.Contains(node)).Select(node => (NodeId?)node).FirstOrDefault() is { } gone
                    ? $"A partition is assigned to broker {gone}, which is offline or unknown. Live brokers: {string.Join(", ", alive)}."
                : null;
            if (problem is not null)
            {
                return TopicReply.Refused(ErrorCode.InvalidReplicaAssignment, problem);
            }
        }
        return null;
    }

    /// <summary>Checks that there are enough nodes for the replication factor.</summary>
    public static TopicReply? CheckNodes(short replicationFactor, int nodeCount)
    {
        return replicationFactor >= 1 && replicationFactor <= nodeCount
            ? null
            : TopicReply.Refused(
                ErrorCode.InvalidReplicationFactor,
                $"A replication factor of {replicationFactor} is invalid: "
                    + $"it must be from 1 to the number of nodes, and there {(nodeCount == 1 ? "is 1 node" : $"are {nodeCount} nodes")}."
            );
    }

    /// <summary>Rejects adding partitions during a reassignment, as Kafka does.</summary>
    public static TopicReply? CheckAtRest(TopicDescription topic) =>
        !topic.Partitions.Any(partition => partition.IsMoving)
            ? null
            : TopicReply.Refused(
                ErrorCode.ReassignmentInProgress,
                $"Partitions of topic '{topic.Name}' are being reassigned. Retry when the reassignment completes."
            );

    public static TopicReply? CheckGrowth(int present, int wanted)
    {
        return wanted > present
            ? CheckPartitionCount(wanted)
            : TopicReply.Refused(
                ErrorCode.InvalidPartitions,
                $"The topic has {present} partitions; the count can only increase, and {wanted} is not higher."
            );
    }

    /// <summary>The error for a topic whose replica assignments exceed the znode size limit.</summary>
    public static TopicReply TooLarge(string name, int partitionCount) =>
        TopicReply.Refused(
            ErrorCode.InvalidPartitions,
            $"Topic '{name}' cannot have {partitionCount} partitions: the list of their replicas does not fit into the topic's znode. "
                + $"Use fewer partitions, or raise StreamCoord:ZNodes:DataBytesMax."
        );

    /// <summary>Returns what this version does not understand in stored configs. Older versions stored any text as a throttle.</summary>
    public static string? CheckStored(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Check(
            configs.Where(config => config.Key is not (TopicConfigs.LeaderThrottledReplicas or TopicConfigs.FollowerThrottledReplicas))
        );

    public static TopicReply? CheckConfigs(IReadOnlyCollection<KeyValuePair<string, string>> configs) =>
        (TopicConfigs.Check(configs) ?? CheckPaths(configs)) is { } problem ? TopicReply.Refused(ErrorCode.InvalidConfig, problem) : null;

    /// <summary>
    /// Applies <paramref name="changes"/> to a copy of <paramref name="configs"/> and returns it in <paramref name="changed"/>.
    /// </summary>
    public static TopicReply? TryChange(
        IReadOnlyDictionary<string, string> configs,
        IReadOnlyList<ConfigChange> changes,
        out Dictionary<string, string> changed
    )
    {
        changed = new Dictionary<string, string>(configs);
        var seen = new HashSet<string>();
        foreach (ConfigChange change in changes)
        {
            if (!seen.Add(change.Name))
            {
                return TopicReply.Refused(ErrorCode.InvalidRequest, $"'{change.Name}' is changed twice in one request.");
            }
            if (change is { Operation: ConfigOperation.Set, Value: null })
            {
                // Deleting an unset or unknown config is a no-op.
                changed.Remove(change.Name);
                continue;
            }
            if (CheckOperation(change) is { } illegal)
            {
                return illegal;
            }
            string value =
                change.Operation == ConfigOperation.Set ? change.Value! : change.ToWords(TopicConfigs.Value(configs, change.Name));
            if (CheckConfigs([KeyValuePair.Create(change.Name, value)]) is { } refusal)
            {
                return refusal;
            }
            changed[change.Name] = TopicConfigs.Find(change.Name)!.Clean(value);
        }
        return null;
    }

    private static string? CheckPaths(IEnumerable<KeyValuePair<string, string>> configs) =>
        configs
            .Where(config => config is { Key: TopicConfigs.FencePath or TopicConfigs.ZNodesPath, Value.Length: > 0 })
            .Select(config => ZNodePath.Check(config.Value) is { } problem ? $"'{config.Key}' must be a znode path. {problem}" : null)
            .FirstOrDefault(problem => problem is not null);

    private static TopicReply? CheckOperation(ConfigChange change)
    {
        if (change.Operation == ConfigOperation.Set)
        {
            return null;
        }
        if (change.Value is null)
        {
            return TopicReply.Refused(ErrorCode.InvalidRequest, $"Appending to or subtracting from '{change.Name}' requires a value.");
        }
        return TopicConfigs.Find(change.Name) is not { } definition ? CheckConfigs([KeyValuePair.Create(change.Name, change.Value)])
            : definition.Type == TopicConfigType.WordList ? null
            : TopicReply.Refused(
                ErrorCode.InvalidConfig,
                $"'{change.Name}' is not a list, so it does not support append or subtract. Set it instead."
            );
    }

    private static TopicReply? CheckPartitionCount(int partitionCount)
    {
        return partitionCount is >= 1 and <= CreateTopicRequest.PartitionCountMax
            ? null
            : TopicReply.Refused(
                ErrorCode.InvalidPartitions,
                $"{partitionCount} is not a valid partition count: it must be from 1 to {CreateTopicRequest.PartitionCountMax}."
            );
    }
}
