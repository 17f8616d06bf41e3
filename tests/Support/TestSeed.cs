using System.Globalization;

namespace StreamCoord.TestSupport;

/// <summary>Provides seeds for randomized tests. Set <c>STREAMCOORD_TEST_SEED</c> to repeat a run. Callers must print the seed.</summary>
public static class TestSeed
{
    /// <summary>The seed to repeat, or a new one.</summary>
    public static int Next() =>
        int.TryParse(
            Environment.GetEnvironmentVariable("STREAMCOORD_TEST_SEED"),
            NumberStyles.Integer,
            CultureInfo.InvariantCulture,
            out int seed
        )
            ? seed
#pragma warning disable RS0030 // The source of all seeds.
            : Random.Shared.Next();
#pragma warning restore RS0030
}
