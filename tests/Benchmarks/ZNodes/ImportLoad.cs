using System.Diagnostics;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Benchmarks.ZNodes;

/// <summary>Times the tool, from its start to its exit, as it imports a million znodes of 100 bytes into a new silo.</summary>
internal static class ImportLoad
{
    private const int Width = 1_000;
    private const int Rounds = 3;

    public static async Task RunAsync(string assembly, string tool)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var source = new TemporaryDirectory();
        var zxid = new Zxid(7L << 32);
        var leaf = new WholeZNode
        {
            Path = "",
            Data = new byte[100],
            Czxid = zxid,
            Mzxid = zxid,
            Pzxid = zxid,
            CtimeMs = 1_700_000_000_000,
            MtimeMs = 1_700_000_000_000,
        };
        ZooKeeperFiles.WriteDirectory(
            source.Path,
            zxid.Value + 1,
            Enumerable
                .Range(0, Width)
                .SelectMany(parent =>
                    Enumerable
                        .Range(0, Width)
                        .Select(child => leaf with { Path = $"/app-{parent}/znode-{child:d10}" })
                        .Prepend(leaf with { Path = $"/app-{parent}", ChildrenCreated = Width })
                )
        );
        for (int round = 0; round < Rounds; round++)
        {
            using var directory = new TemporaryDirectory();
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
            var watch = Stopwatch.StartNew();
            await SystemTool.RunAsync(
                "dotnet",
                Path.GetFullPath(tool),
                "znodes",
                "import",
                "--from-data-dir",
                source.Path,
                "--url",
                $"{silo.Http.BaseAddress}"
            );
            Console.WriteLine($"{watch.Elapsed.TotalSeconds:N1} s; the silo has {new ProcessTree(silo.Id).ResidentMegabytes():N0} MB");
            _ = await silo.Http.GetStringAsync($"/v1/znodes/app-{Width - 1}/znode-{Width - 1:d10}");
        }
    }
}
