using System.Runtime.CompilerServices;
using Xunit;

namespace StreamCoord.TestSupport.Tiers;

/// <summary>A theory with a time limit for each row, like <see cref="TimedFactAttribute"/>.</summary>
public sealed class TimedTheoryAttribute : TheoryAttribute
{
    public TimedTheoryAttribute(int seconds, [CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Timeout = (int)RealTime.Limit(seconds).TotalMilliseconds;
}
