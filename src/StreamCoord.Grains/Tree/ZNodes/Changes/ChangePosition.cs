namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>The position of a change feed in the tree's history.</summary>
/// <param name="After">All changes up to and including this transaction are written.</param>
/// <param name="Count">The number of changes already written from the next transaction that has any.</param>
internal readonly record struct ChangePosition(Zxid After, int Count);
