[assembly: Trait("Category", "Long")]
[assembly: AssemblyFixture(typeof(StreamCoord.Packaging.Tests.PackageFeed))]
