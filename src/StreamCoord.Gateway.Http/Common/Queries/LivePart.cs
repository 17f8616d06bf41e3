namespace StreamCoord.Gateway.Http;

/// <summary>Marks a GET route whose JSON response a change can depend on. See <see cref="Conditions"/>.</summary>
internal record Comparable;

/// <summary>Marks a GET route whose JSON response is small and cheap enough to be repeated by <see cref="LiveResource"/>.</summary>
internal sealed record LivePart : Comparable;
