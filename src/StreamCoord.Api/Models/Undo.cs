namespace StreamCoord.Api.Models;

/// <summary>A change that can be undone.</summary>
/// <param name="Id">Names it in the routes below <c>/v1/undo</c>.</param>
/// <param name="Subject">The topic, the group or the topmost znode.</param>
/// <param name="Description">What was done.</param>
/// <param name="Timestamp">When, in milliseconds since 1970.</param>
/// <param name="Until">When it can no longer be undone.</param>
/// <param name="Actor">Who did it, if that is known.</param>
public sealed record UndoableChange(string Id, Subject Subject, string Description, long Timestamp, long Until, Actor? Actor);

/// <summary>What can be undone, newest first, and a sentence for each kind of change that could not be listed.</summary>
public sealed record UndoList(IReadOnlyList<UndoableChange> Items, IReadOnlyList<string> Gaps)
{
    /// <summary>Null if the silo does not tell.</summary>
    public KeptRoom? Room { get; init; }
}

/// <summary>The topics and partitions that can still be deleted before a kept topic is purged to make room.</summary>
public sealed record KeptRoom(int Topics, long Partitions);

/// <summary>What an undo will do, or has done.</summary>
/// <param name="Change">The change.</param>
/// <param name="Name">The name under which its subject returns.</param>
/// <param name="Effects">Sentences for people.</param>
/// <param name="Overwrites">The newer state that it replaces, or null.</param>
public sealed record UndoPlan(UndoableChange Change, string Name, IReadOnlyList<string> Effects, string? Overwrites)
{
    /// <summary>The time from which deleted znodes return, in milliseconds since 1970, if the request gave one.</summary>
    public long? Since { get; init; }
}
