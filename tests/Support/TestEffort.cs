namespace StreamCoord.TestSupport;

/// <summary>Lets randomized tests draw fewer samples in CI, which has a time limit and new seeds in every run.</summary>
public static class TestEffort
{
    /// <summary>Returns the number of samples, or about half of it if the variable <c>CI</c> is true.</summary>
    public static int Samples(int count) => Environment.GetEnvironmentVariable("CI") == "true" ? (count + 1) / 2 : count;
}
