namespace StreamCoord.Release.Tests.Platforms;

/// <summary>An unpacked package of the .NET tool, on this machine's runtime.</summary>
internal sealed class PackagePlatform(string archive) : Platform(archive)
{
    /// <summary>Names the package for the platforms that have no precompiled one, such as Windows on Arm64.</summary>
    public const string AnyRuntime = "any";

    public override string Program => Assert.Single(Directory.GetFiles(Archive, "streamcoord.dll", SearchOption.AllDirectories));

    public override string[] Command(string folder) => ["dotnet", Program];
}
