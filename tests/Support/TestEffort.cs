namespace StreamCoord.TestSupport;

/// <summary>
/// Lets randomized tests do less work if the variable <c>CI</c> is true. CI has a time limit, and new seeds in every run.
/// </summary>
public static class TestEffort
{
    private static readonly bool IsReduced = Environment.GetEnvironmentVariable("CI") == "true";

    /// <summary>Returns the number of samples, or about half of it in CI.</summary>
    public static int Samples(int count) => IsReduced ? (count + 1) / 2 : count;

    /// <summary>Returns the pause between the requests of a background client, or three times as much in CI.</summary>
    public static TimeSpan Pause(int milliseconds) => TimeSpan.FromMilliseconds(IsReduced ? 3 * milliseconds : milliseconds);
}
