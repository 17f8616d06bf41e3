namespace StreamCoord.ZNodes.Copies;

/// <summary>One transaction of a copy from another tree: an import or a mirror. Only silos send these.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopyStep")]
public abstract record CopyStep;

/// <summary>Starts a copy, if the fence's znode has exactly that version.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.BeginCopy")]
internal sealed record BeginCopy([property: Id(0)] CheckOperation? Fence = null) : CopyStep;

/// <summary>Reserves a subtree, so that only the copy changes it. The caller needs the permission to create its root.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.HoldSubtree")]
public sealed record HoldSubtree([property: Id(0)] string Root, [property: Id(1)] ZNodeCaller Caller) : CopyStep
{
    /// <summary>Whether a mirror may take over existing znodes. Their ephemerals are deleted.</summary>
    [Id(2)]
    public bool Replaces { get; init; }
}

/// <summary>Changes znodes of the held subtrees atomically.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WriteCopies")]
internal sealed record WriteCopies([property: Id(0)] IReadOnlyList<CopiedChange> Changes) : CopyStep;

/// <summary>Makes one task the only writer of a mirror, until the sequencer's term ends.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClaimMirror")]
internal sealed record ClaimMirror([property: Id(0)] Guid Writer) : CopyStep;

/// <summary>Changes mirrored znodes, and stores the mirror's position in the same transaction.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.AdvanceMirror")]
internal sealed record AdvanceMirror(
    [property: Id(0)] Guid Writer,
    [property: Id(1)] IReadOnlyList<CopiedChange> Changes,
    [property: Id(2)] byte[] Position
) : CopyStep;

/// <summary>Ends a mirror, and makes its znodes writable.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReleaseMirror")]
internal sealed record ReleaseMirror([property: Id(0)] Guid Writer) : CopyStep;

/// <summary>Ends an import, and makes all its znodes visible and writable at once.</summary>
/// <param name="Sequences">The least next sequence numbers of znodes that exist in both trees and gain children.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.PublishImport")]
internal sealed record PublishImport([property: Id(0)] IReadOnlyDictionary<string, int> Sequences) : CopyStep;

/// <summary>Gives up an import, and deletes some of its znodes. Fails with NoNode once nothing is left.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.DiscardImport")]
internal sealed record DiscardImport : CopyStep;
