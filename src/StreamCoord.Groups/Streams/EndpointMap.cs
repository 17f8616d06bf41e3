namespace StreamCoord.Groups.Streams;

/// <summary>Which instance has which partitions, for interactive queries. Immutable.</summary>
internal sealed class EndpointMap
{
    public EndpointMap(StreamsGroupState state, TopologyLayout layout)
    {
        Endpoints =
        [
            .. from member in state.Members
            where member.Value.Endpoint is not null
            group state.ProgressOf(member.Key).Assigned by member.Value.Endpoint! into threads
            let byIsStandby = threads.SelectMany(tasks => tasks).Order().ToLookup(task => task.IsStandby)
            select new EndpointPartitions(
                threads.Key,
                [.. byIsStandby[false].SelectMany(layout.InputsOf)],
                [.. byIsStandby[true].SelectMany(layout.InputsOf)]
            ),
        ];
        var hash = new HashCode();
        foreach (EndpointPartitions each in Endpoints)
        {
            hash.Add((each.Endpoint, each.Active.Count, each.Standby.Count));
            foreach (TopicPartition partition in each.Active.Concat(each.Standby))
            {
                hash.Add(partition);
            }
        }
        Epoch = Endpoints.Count == 0 ? 0 : Math.Max(1, hash.ToHashCode() & int.MaxValue);
    }

    public IReadOnlyList<EndpointPartitions> Endpoints { get; }

    /// <summary>
    /// A hash of the map; 0 if it is empty. Members only compare it with the one they have. A counter would start again on a new
    /// coordinator, and could reach a member's number with another map.
    /// </summary>
    public int Epoch { get; }
}
