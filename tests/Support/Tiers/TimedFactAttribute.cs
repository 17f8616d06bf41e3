using System.Runtime.CompilerServices;
using Xunit;

namespace StreamCoord.TestSupport.Tiers;

/// <summary>A fact with a time limit that follows <see cref="RealTime"/>. xUnit's own timeout would also apply in the gate.</summary>
public sealed class TimedFactAttribute : FactAttribute
{
    public TimedFactAttribute(int seconds, [CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Timeout = (int)RealTime.Limit(seconds).TotalMilliseconds;
}
