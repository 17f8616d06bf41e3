namespace StreamCoord.TestSupport;

/// <summary>
/// Upper bounds on real time. They hold only on a machine that has nothing else to do, so the fast tier and the gate turn them off with
/// <c>STREAMCOORD_TEST_UNTIMED=1</c>. The soak runs the same tests with the bounds.
/// </summary>
public static class RealTime
{
    /// <summary>Without bounds, a wait fails only when it is so long that no slow machine explains it.</summary>
    private static readonly TimeSpan HangLimit = TimeSpan.FromMinutes(5);

    private static readonly bool IsUntimed = Environment.GetEnvironmentVariable("STREAMCOORD_TEST_UNTIMED") == "1";

    /// <summary>How long to wait for something that must happen within the given time.</summary>
    public static TimeSpan Limit(int seconds) => Limit(TimeSpan.FromSeconds(seconds));

    /// <inheritdoc cref="Limit(int)"/>
    public static TimeSpan Limit(TimeSpan bound) => IsUntimed && bound < HangLimit ? HangLimit : bound;

    /// <summary>Fails if a measured time has reached its bound.</summary>
    public static void AssertUnder(TimeSpan bound, TimeSpan took)
    {
        if (took >= Limit(bound))
        {
            throw new TimeoutException($"It took {took}, and must take less than {bound}.");
        }
    }
}
