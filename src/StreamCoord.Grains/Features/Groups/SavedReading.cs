using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>The <see cref="KeyedReading"/> of an offset that is saved for an undo. Stored as JSON.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SavedReading")]
internal sealed record SavedReading([property: Id(0)] int PartitionCount, [property: Id(1)] long Stray)
{
    public static SavedReading? Of(KeyedReading? reading) => reading is null ? null : new(reading.PartitionCount, reading.Stray.Value);

    public KeyedReading ToReading() => new(PartitionCount, new Offset(Stray));
}
