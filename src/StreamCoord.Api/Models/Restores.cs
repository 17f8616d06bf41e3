namespace StreamCoord.Api.Models;

/// <summary>Begins to restore a topic from a backup.</summary>
/// <param name="Id">40 lower-case hexadecimal digits that identify the source. Only the same id resumes the restore.</param>
/// <param name="Configs">The original topic's own configs. Those that would delete records are not applied.</param>
/// <param name="SizeBytes">The size of the batches. A new restore is refused if they cannot fit.</param>
public sealed record TopicRestoreStart(string? Id, int Partitions, IReadOnlyDictionary<string, string>? Configs, long SizeBytes = 0)
{
    /// <summary>The original topic's name. The default is the new one.</summary>
    public string? SourceTopic { get; init; }

    /// <summary>The data of the backup's ACL znodes that apply to the original topic.</summary>
    public IReadOnlyList<string>? SourceAcls { get; init; }
}

/// <summary>An unfinished restore of a topic.</summary>
/// <param name="TopicId">Later requests name it, so that they cannot reach another topic of the same name.</param>
/// <param name="Ends">The offset that each partition has reached.</param>
public sealed record TopicRestoreStatus(string Id, string TopicId, IReadOnlyList<long> Ends);

/// <summary>Finishes the restore of a topic.</summary>
/// <param name="Starts">Each partition's first offset in the backup.</param>
/// <param name="Ends">Each partition's end offset in the backup.</param>
/// <param name="CommittedProducers">The producers whose open transactions are committed. The others are aborted.</param>
public sealed record TopicRestoreFinish(IReadOnlyList<long>? Starts, IReadOnlyList<long>? Ends, IReadOnlyList<long>? CommittedProducers);
