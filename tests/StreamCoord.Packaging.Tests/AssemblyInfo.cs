[assembly: AssemblyFixture(typeof(StreamCoord.Packaging.Tests.PackageFeed))]
[assembly: RunsIn(TestTier.Soak)]
