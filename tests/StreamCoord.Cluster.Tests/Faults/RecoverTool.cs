using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>Runs <c>streamcoord cluster recover</c>.</summary>
internal static class RecoverTool
{
    private static readonly string Tool = RepositoryFiles.PathOf(
        Path.Combine(["src", "StreamCoord.Cli", .. AppContext.BaseDirectory.TrimEnd('/').Split('/')[^3..], "streamcoord.dll"])
    );

    public static Task RunAsync(params string[] options) =>
        SystemTool.RunAsync("dotnet", [Tool, "cluster", "recover", "--yes", .. options]);
}
