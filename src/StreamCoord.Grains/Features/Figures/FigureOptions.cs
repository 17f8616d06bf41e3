using StreamCoord.Configuration;

namespace StreamCoord.Grains.Figures;

/// <summary>Whether samples are stored. Current figures are always available. Immutable.</summary>
internal sealed record FigureOptions
{
    /// <summary>Stores rates, sizes and lag for 7 days. Use the same value on all silos.</summary>
    [Option("Figures:History")]
    public bool KeepsHistory { get; init; } = true;
}
