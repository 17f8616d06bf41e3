using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>The sequencer's calls for imports and mirrors.</summary>
[Alias("StreamCoord.ITreeCopyGrain"), GrainInterfaceType("treecopy")]
internal interface ITreeCopyGrain : IGrainWithStringKey
{
    /// <inheritdoc cref="SequencerTerm.CopyAsync"/>
    [Alias("Copy")]
    Task<ZNodeReply> Copy(string copy, [Immutable] CopyStep[] steps);

    /// <summary>
    /// Ensures that all further zxids have a higher epoch. If that takes a new term, writes in flight get ConnectionLoss.
    /// </summary>
    [Alias("RaiseEpoch")]
    Task RaiseEpoch(LeaderEpoch above);
}
