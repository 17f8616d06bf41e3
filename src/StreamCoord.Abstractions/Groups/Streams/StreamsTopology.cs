namespace StreamCoord.Groups;

/// <summary>What a Kafka Streams application reads and which topics it needs. It does not include the processors or the output.</summary>
/// <param name="Epoch">The application's version of it.</param>
/// <param name="Subtopologies">Its parts, which only repartition topics connect.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsTopology")]
internal sealed record StreamsTopology([property: Id(0)] int Epoch, [property: Id(1)] IReadOnlyList<Subtopology> Subtopologies)
{
    /// <summary>Every topic that it names, once.</summary>
    public IEnumerable<string> Topics =>
        Subtopologies.SelectMany(part => part.Inputs.Concat(part.Sinks).Concat(part.Changelogs.Select(topic => topic.Name))).Distinct();
}

/// <summary>A part of a topology. It has a task for each partition of its largest input.</summary>
/// <param name="Id">Its id, unique in the topology.</param>
/// <param name="Sources">The user's topics that it reads.</param>
/// <param name="Repartitions">The repartition topics that it reads.</param>
/// <param name="Sinks">The repartition topics that it writes.</param>
/// <param name="Changelogs">The topics that back its state stores.</param>
/// <param name="Copartitions">The inputs that it joins, which need the same partition count.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.Subtopology")]
internal sealed record Subtopology(
    [property: Id(0)] string Id,
    [property: Id(1)] IReadOnlyList<string> Sources,
    [property: Id(2)] IReadOnlyList<StreamsTopic> Repartitions,
    [property: Id(3)] IReadOnlyList<string> Sinks,
    [property: Id(4)] IReadOnlyList<StreamsTopic> Changelogs,
    [property: Id(5)] IReadOnlyList<CopartitionGroup> Copartitions
)
{
    /// <summary>The topics that it reads.</summary>
    public IEnumerable<string> Inputs => Sources.Concat(Repartitions.Select(topic => topic.Name));
}

/// <summary>A repartition or changelog topic, which is created for the application.</summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">The partition count, or 0 if it follows from the source topics.</param>
/// <param name="ReplicationFactor">The replication factor. 0 and -1 mean the default.</param>
/// <param name="Configs">Its topic configurations.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsTopic")]
internal sealed record StreamsTopic(
    [property: Id(0)] string Name,
    [property: Id(1)] int Partitions,
    [property: Id(2)] short ReplicationFactor,
    [property: Id(3)] IReadOnlyList<KeyValuePair<string, string>> Configs
);

/// <summary>Inputs of a subtopology that need the same partition count.</summary>
/// <param name="Sources">Indexes into <see cref="Subtopology.Sources"/>.</param>
/// <param name="Repartitions">Indexes into <see cref="Subtopology.Repartitions"/>.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopartitionGroup")]
internal sealed record CopartitionGroup(
    [property: Id(0)] IReadOnlyList<short> Sources,
    [property: Id(1)] IReadOnlyList<short> Repartitions
);
