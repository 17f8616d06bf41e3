using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace StreamCoord;

/// <summary>
/// Asserts conditions that only a bug can violate. Also checked in Release, because stopping a partition is safer than continuing with a
/// corrupt log.
/// </summary>
internal static class Invariant
{
    /// <summary>Throws <see cref="InvariantBrokenException"/>, naming the condition, when it does not hold.</summary>
    public static void Holds(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string? expression = null
    )
    {
        if (!condition)
        {
            Broken(expression);
        }
    }

    [DoesNotReturn, StackTraceHidden]
    private static void Broken(string? expression) => throw new InvariantBrokenException($"Invariant broken: {expression}");
}
