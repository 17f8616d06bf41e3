namespace StreamCoord.Grains.Brokers;

/// <summary>A controller's epoch. Controller writes are checked against it, which fences earlier controllers. Immutable.</summary>
/// <param name="Epoch">The number in /controller_epoch.</param>
/// <param name="EpochVersion">The version of that znode.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ControllerTerm")]
internal sealed record ControllerTerm([property: Id(0)] int Epoch, [property: Id(1)] int EpochVersion);
