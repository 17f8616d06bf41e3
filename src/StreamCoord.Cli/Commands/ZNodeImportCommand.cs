using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Cli.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;

namespace StreamCoord.Cli.Commands;

/// <summary>Imports znodes from an export file, ZooKeeper's files or a live ZooKeeper. Reads all before it writes.</summary>
internal static class ZNodeImportCommand
{
    private static readonly Argument<string?> Path = new("path") { Description = "The destination path.", Arity = ArgumentArity.ZeroOrOne };
    private static readonly Argument<FileInfo?> File = new("file")
    {
        Description = "The export file. Default: standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> Overwrite = new("--overwrite")
    {
        Description = "Overwrite the data of existing znodes instead of failing.",
    };
    private static readonly Option<string?> FromZooKeeper = new("--from-zookeeper")
    {
        Description = "[tls://]host:port[,host:port]: read from a live ZooKeeper instead of a file.",
    };
    private static readonly Option<string?> From = new("--path") { Description = "From ZooKeeper: the source path. Default: /." };
    private static readonly Option<string?> To = new("--to")
    {
        Description = "From ZooKeeper: the destination path. Default: the source path.",
    };
    private static readonly Option<string?> FromDataDirectory = new("--from-data-dir")
    {
        Description = "The dataDir of a stopped ZooKeeper. Keeps versions, zxids and times, and imports all or nothing.",
    };
    private static readonly Option<string?> LogDirectory = new("--log-dir")
    {
        Description = "With --from-data-dir: ZooKeeper's dataLogDir, if it has one.",
    };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Report what would be imported without writing." };
    private static readonly Option<long> SequenceStepsMax = new("--sequence-steps-max")
    {
        Description = "Maximum steps for raising sequence counters. A million take 15 s and 130 MB of log.",
        DefaultValueFactory = _ => 1_000_000,
    };
    private static readonly Option<bool> NoSequences = new("--no-sequences") { Description = "Do not raise sequence counters." };

    public static Command Create() =>
        new("import", "Import znodes with data and ACLs from an export, ZooKeeper's files or a live ZooKeeper.")
        {
            Path,
            File,
            Overwrite,
            FromZooKeeper,
            FromDataDirectory,
            LogDirectory,
            From,
            To,
            ZooKeeperAccess.Auth,
            ZooKeeperAccess.Kerberos,
            ZooKeeperAccess.Service,
            ZooKeeperAccess.Authorities,
            ZooKeeperAccess.Certificate,
            DryRun,
            SequenceStepsMax,
            NoSequences,
        };

    public static Task<int> RunAsync(Invocation call) =>
        call.Value(FromDataDirectory) is { } directory ? ImportExactlyAsync(call, directory)
        : call.Value(LogDirectory) is null ? RecreateAsync(call)
        : throw CliException.Usage("--log-dir needs --from-data-dir.");

    private static async Task<int> ImportExactlyAsync(Invocation call, string directory)
    {
        Option[] unused = [Overwrite, FromZooKeeper, SequenceStepsMax, NoSequences];
        if (
            call.Arguments.GetValue(Path) is not null
            || ZooKeeperAccess.IsGiven(call)
            || unused.Any(option => call.Arguments.GetResult(option) is { Implicit: false })
        )
        {
            throw CliException.Usage("--from-data-dir can be combined only with --log-dir, --path, --to and --dry-run.");
        }
        var import = new ExactImport(call, SubtreeMove.Parse(call.Value(From), call.Value(To)), call.Value(DryRun));
        return await import.RunAsync(directory, call.Value(LogDirectory)) ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static async Task<int> RecreateAsync(Invocation call)
    {
        string? servers = call.Value(FromZooKeeper);
        string target = TargetOf(call, servers);
        var progress = new ProgressLine(call.Terminal);
        try
        {
            SourceTree tree = servers is null ? await ReadFileAsync(call) : await ReadZooKeeperAsync(call, servers, progress);
            IReadOnlyDictionary<string, int> sequences = call.Value(NoSequences)
                ? new Dictionary<string, int>()
                : SequencePlan.Of(tree.ZNodes, call.Value(SequenceStepsMax));
            if (!call.Value(DryRun))
            {
                await new ZNodeImport(call, target, call.Value(Overwrite), progress).RunAsync(tree.ZNodes, sequences);
            }
            progress.Clear();
            Print(call, tree, SequencePlan.StepsOf(tree.ZNodes, sequences), servers);
            return ExitCodes.Done;
        }
        catch (ZooKeeperClientException failure)
        {
            throw ZooKeeperAccess.Translate(failure, "Nothing was imported.");
        }
        finally
        {
            progress.Clear();
        }
    }

    private static string TargetOf(Invocation call, string? servers)
    {
        string? path = call.Arguments.GetValue(Path);
        if (servers is null)
        {
            return call.Value(From) is null && call.Value(To) is null && !ZooKeeperAccess.IsGiven(call)
                ? path ?? throw CliException.Usage("Specify the destination path, --from-data-dir or --from-zookeeper.")
                : throw CliException.Usage("--path, --to, logins and certificates do not apply to an export file.");
        }
        if (path is not null)
        {
            throw CliException.Usage("With --from-zookeeper, use --path and --to instead of the path argument.");
        }
        return SubtreeMove.Parse(call.Value(From), call.Value(To)).To;
    }

    private static async Task<SourceTree> ReadFileAsync(Invocation call)
    {
        await using Stream input = call.Arguments.GetValue(File)?.OpenRead() ?? call.Terminal.OpenInput();
        return new SourceTree(await ZNodeExport.ReadAsync(input, call.Stop), 0, 0);
    }

    private static async Task<SourceTree> ReadZooKeeperAsync(Invocation call, string servers, ProgressLine progress)
    {
        ZooKeeperAccess.CheckTls(call, servers);
        await using ZooKeeperConnection connection = await ZooKeeperAccess.OpenAsync(call, servers);
        return await new ZooKeeperTreeReader(connection, call.Value(From) ?? "/", call.Stop).ReadAsync(count =>
            progress.Show($"Read {Counted.Of(count, "znode")}")
        );
    }

    private static void Print(Invocation call, SourceTree tree, long steps, string? servers)
    {
        bool isDry = call.Value(DryRun);
        var summary = new JsonObject
        {
            ["znodes"] = tree.ZNodes.Count,
            ["data_bytes"] = tree.DataBytes,
            ["ephemerals_left_out"] = tree.Ephemerals,
            ["vanished"] = tree.Vanished,
            ["sequence_steps"] = steps,
            ["dry_run"] = isDry,
        };
        call.Print(summary, () =>
        {
            call.Out.WriteLine($"{(isDry ? "Would import" : "Imported")} {Counted.Of(tree.ZNodes.Count, "znode")}.");
            foreach (string owner in tree.ZNodes.SelectMany(znode => znode.Owners).Distinct())
            {
                call.Out.WriteLine($"Znodes that belong to the user {owner} keep that owner.");
            }
            if (servers is not null)
            {
                call.Out.WriteLine(
                    $"{Counted.Of(tree.DataBytes, "byte")} of data. "
                        + $"Skipped: {tree.Ephemerals} ephemeral, {tree.Vanished} deleted during the read."
                );
            }
        });
    }
}
