using System.Collections.Concurrent;
using CsCheck;
using StreamCoord.TestSupport;

namespace StreamCoord.Architecture.Tests.Suite;

public sealed class SeedTests
{
    /// <summary>The cases of the row that ran first.</summary>
    private static long[]? _earlier;

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void APropertyTest_HasTheSameCases_OnAnyNumberOfThreads(int threads)
    {
        ConcurrentBag<long> cases = [];

        Gen.Long.Uniform.Seeded().Sample(cases.Add, iter: 500, threads: threads);

        Assert.Equal(500, cases.Distinct().Count());
        Assert.Equal(_earlier ??= [.. cases.Order()], cases.Order());
    }

    [Fact]
    public void ATest_GetsDifferentSeeds_AndPrintsTheFirst()
    {
        int[] seeds = [TestSeed.Next(), TestSeed.Next(), TestSeed.Next()];

        Assert.Distinct(seeds);
        Assert.Equal($"STREAMCOORD_TEST_SEED={seeds[0]}", TestContext.Current.TestOutputHelper!.Output.Trim());
    }
}
