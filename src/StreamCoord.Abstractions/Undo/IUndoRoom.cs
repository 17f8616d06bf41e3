namespace StreamCoord.Undo;

/// <summary>Tells how much more can be deleted before a kept topic is purged to make room. Thread-safe.</summary>
internal interface IUndoRoom
{
    (int Topics, long Partitions) Measure();
}
