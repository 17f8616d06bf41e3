using CsCheck;

namespace StreamCoord.TestSupport;

/// <summary>Makes property tests repeatable. CsCheck's own seed fixes only the first case, and the clock seeds all others.</summary>
public static class SeededGenerators
{
    /// <summary>
    /// Draws the cases from <see cref="TestSeed"/>. Call it just before <c>Sample</c>. Shrinking still works, but only the test's seed
    /// repeats a failure, not the one that CsCheck prints.
    /// </summary>
    public static Gen<T> Seeded<T>(this Gen<T> cases) => new SeededGenerator<T>(cases, new PCG(stream: 1, (ulong)TestSeed.Next()));

    private sealed class SeededGenerator<T>(Gen<T> cases, PCG seeds) : Gen<T>
    {
        // Each case has a generator of its own, so the set of cases does not depend on which of CsCheck's threads takes which.
        public override T Generate(PCG pcg, Size? min, out Size size) => cases.Generate(new PCG(stream: 2, NextSeed()), min, out size);

        private ulong NextSeed()
        {
            lock (seeds)
            {
                return seeds.Next64();
            }
        }
    }
}
