using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Copies subtrees of another StreamCoord cluster's znodes. Calls throw <see cref="MirrorException"/> for what a user must change.
/// </summary>
internal interface IZNodeMirrors
{
    /// <summary>Returns what would keep these subtrees from being copied. Changes nothing.</summary>
    /// <exception cref="MirrorException">A path is invalid or belongs to the service.</exception>
    Task<IReadOnlyList<string>> CheckAsync(KafkaCluster source, IReadOnlyList<string> roots, CancellationToken stop);

    /// <summary>Loads a mirror's progress. Copies nothing yet.</summary>
    Task<IZNodeMirror> OpenAsync(string mirror, IReadOnlyList<string> roots);
}

/// <summary>
/// The znodes of one mirror. Called on the scheduler of the mirror's grain, where calls interleave. Disposing it stops the copying. For a
/// short time, an older instance may still run on another silo.
/// </summary>
internal interface IZNodeMirror : IAsyncDisposable
{
    /// <summary>The progress, from memory.</summary>
    MirroredZNodeStatus Status { get; }

    /// <summary>Starts or continues copying in the background. Null pauses it. Called every second until the promotion.</summary>
    void Follow(KafkaCluster? source);

    /// <summary>
    /// Waits until all that the source has committed now is here. Returns a number that is the same in the next call unless the subtrees
    /// have changed.
    /// </summary>
    Task<long> SyncAsync(KafkaCluster source, CancellationToken stop);

    /// <summary>Makes the subtrees writable, without the source. Repeated until the step is <see cref="MirrorStep.Promoted"/>.</summary>
    Task PromoteAsync();

    /// <summary>Waits until the source can be read. Throws if it does not show its znodes to this mirror.</summary>
    Task RequireReadableAsync(KafkaCluster source, CancellationToken stop);

    /// <summary>Saves and replaces what differs from the source, and follows it again.</summary>
    Task ResyncAsync(KafkaCluster source, CancellationToken stop);

    /// <summary>Deletes the stored progress, because the mirror is being deleted. Refused while znodes are read-only.</summary>
    Task ForgetAsync();
}
