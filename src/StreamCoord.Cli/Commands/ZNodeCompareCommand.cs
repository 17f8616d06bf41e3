using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Cli.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;

namespace StreamCoord.Cli.Commands;

/// <summary>Compares a copy with its source. Reads both over ZooKeeper's protocol, to see what their clients see.</summary>
internal static class ZNodeCompareCommand
{
    private static readonly Argument<string> Source = new("source") { Description = "The ZooKeeper: [tls://]host:port[,host:port]." };
    private static readonly Argument<string> Copy = new("copy") { Description = "The cluster's ZooKeeper listener, in the same form." };
    private static readonly Option<string?> From = new("--path") { Description = "The source path. Default: /." };
    private static readonly Option<string?> To = new("--to") { Description = "The path of the copy. Default: the source path." };

    public static Command Create() =>
        new("compare", "Compare data, ACLs, versions, zxids, times and counters with a running ZooKeeper.")
        {
            Source,
            Copy,
            From,
            To,
            ZooKeeperAccess.Auth,
            ZooKeeperAccess.Kerberos,
            ZooKeeperAccess.Service,
            ZooKeeperAccess.Authorities,
            ZooKeeperAccess.Certificate,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        TreeComparison result = await CompareAsync(call, SubtreeMove.Parse(call.Value(From), call.Value(To)));
        call.Print(result, () =>
        {
            foreach ((string path, string difference) in result.Differences)
            {
                call.Out.WriteLine($"{path}: {difference}");
            }
            call.Out.WriteLine(
                $"Compared {Counted.Of(result.Compared, "znode")}: {Counted.Of(result.Differences.Count, "difference")}. "
                    + $"Skipped {result.Ephemerals} ephemeral."
            );
            if (result.NewerPzxids > 0)
            {
                call.Out.WriteLine(
                    $"The source has a newer pzxid in {Counted.Of(result.NewerPzxids, "znode")}, as when ephemerals expire."
                );
            }
        });
        return result.Differences.Count == 0 ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static async Task<TreeComparison> CompareAsync(Invocation call, SubtreeMove move)
    {
        ZooKeeperAccess.CheckTls(call, call.Value(Source), call.Value(Copy));
        var progress = new ProgressLine(call.Terminal);
        try
        {
            await using ZooKeeperConnection source = await ZooKeeperAccess.OpenAsync(call, call.Value(Source));
            await using ZooKeeperConnection copy = await ZooKeeperAccess.OpenAsync(call, call.Value(Copy));
            var comparison = new TreeComparison(source, copy, move, call.Stop);
            await comparison.RunAsync(count => progress.Show($"Compared {Counted.Of(count, "znode")}"));
            return comparison;
        }
        catch (ZooKeeperClientException failure)
        {
            throw ZooKeeperAccess.Translate(failure, "The comparison is incomplete.");
        }
        finally
        {
            progress.Clear();
        }
    }
}
