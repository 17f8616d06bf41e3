namespace StreamCoord.Patterns;

/// <summary>A state of a pattern's automaton. It reads one character, checks its place in the name, or branches. Immutable.</summary>
/// <param name="Next">The index of the state that follows.</param>
internal readonly record struct PatternState(int Next)
{
    /// <summary>Stands for the character before the first, and for the one after the last.</summary>
    public const int Edge = -1;

    /// <summary>Tests a code point; null if the state reads none.</summary>
    public Func<int, bool>? Reads { get; init; }

    /// <summary>The number of ranges and classes that <see cref="Reads"/> goes through, and otherwise 1.</summary>
    public int Steps { get; init; } = 1;

    /// <summary>Tests the characters before and after the place; null if any will do.</summary>
    public Func<int, int, bool>? Requires { get; init; }

    /// <summary>A second state that can follow.</summary>
    public int? Other { get; init; }
}
