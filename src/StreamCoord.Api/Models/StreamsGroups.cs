namespace StreamCoord.Api.Models;

/// <summary>The topology of a Kafka Streams application.</summary>
/// <param name="Problem">Why it has no tasks, or null.</param>
/// <param name="Subtopologies">Its parts, each after those that write its repartition topics.</param>
public sealed record TopologySummary(string State, string? Problem, IReadOnlyList<SubtopologySummary> Subtopologies);

/// <summary>A part of a topology.</summary>
/// <param name="Sources">The user's topics that it reads.</param>
/// <param name="Repartitions">The repartition topics that it reads.</param>
/// <param name="Sinks">The repartition topics that it writes.</param>
/// <param name="Changelogs">The topics that back its state stores.</param>
/// <param name="TaskCount">The number of its tasks.</param>
/// <param name="Tasks">Its tasks, or the eight with the most lag.</param>
public sealed record SubtopologySummary(
    string Id,
    IReadOnlyList<string> Sources,
    IReadOnlyList<string> Repartitions,
    IReadOnlyList<string> Sinks,
    IReadOnlyList<string> Changelogs,
    int TaskCount,
    IReadOnlyList<TaskSummary> Tasks
);

/// <summary>A task of a Kafka Streams application, with the lag of its input partitions.</summary>
/// <param name="Id">The subtopology and the partition, as Kafka Streams logs them.</param>
/// <param name="Owner">The member that runs it, or null.</param>
/// <param name="Standbys">The members that keep its state current.</param>
/// <param name="MovingTo">The member that will run it, if that is not the owner.</param>
public sealed record TaskSummary(
    string Id,
    TaskHolder? Owner,
    IReadOnlyList<TaskHolder> Standbys,
    TaskHolder? MovingTo,
    long LagRecords,
    double LagSeconds
) : ILag
{
    /// <inheritdoc/>
    public long UncommittedRecords { get; init; }

    /// <inheritdoc/>
    public bool IsLagIncomplete { get; init; }
}

/// <summary>A thread of a Kafka Streams application.</summary>
/// <param name="ProcessId">Its instance.</param>
public sealed record TaskHolder(string MemberId, string ClientId, string ProcessId, string Address);
