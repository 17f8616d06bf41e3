using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Cli.ZooKeeper;

namespace StreamCoord.Cli.Commands;

/// <summary>Imports znodes from an export file or a live ZooKeeper. Reads the whole source before writing anything.</summary>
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
        Description = "host:port[,host:port]: read from a live ZooKeeper instead of a file.",
    };
    private static readonly Option<string?> From = new("--path") { Description = "With --from-zookeeper: the source path. Default: /." };
    private static readonly Option<string?> To = new("--to")
    {
        Description = "With --from-zookeeper: the destination path. Default: the source path.",
    };
    private static readonly Option<string?> Auth = new("--auth")
    {
        Description = "With --from-zookeeper: digest credentials for the source, as user:password.",
    };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Report what would be imported without writing." };
    private static readonly Option<long> SequenceStepsMax = new("--sequence-steps-max")
    {
        Description = "Maximum steps for raising sequence counters. A million take 15 s and 130 MB of log.",
        DefaultValueFactory = _ => 1_000_000,
    };
    private static readonly Option<bool> NoSequences = new("--no-sequences") { Description = "Do not raise sequence counters." };

    public static Command Create() =>
        new("import", "Import znodes with data and ACLs from an export or a live ZooKeeper.")
        {
            Path,
            File,
            Overwrite,
            FromZooKeeper,
            From,
            To,
            Auth,
            DryRun,
            SequenceStepsMax,
            NoSequences,
        };

    public static async Task<int> RunAsync(Invocation call)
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
            return call.Value(From) is null && call.Value(To) is null && call.Value(Auth) is null
                ? path ?? throw CliException.Usage("Specify the destination path, or --from-zookeeper and --to.")
                : throw CliException.Usage("--path, --to and --auth need --from-zookeeper.");
        }
        if (path is not null)
        {
            throw CliException.Usage("With --from-zookeeper, use --path and --to instead of the path argument.");
        }
        return
            Array.Find([call.Value(From), call.Value(To)], option =>
                option is not null && (option is not ['/', ..] || option is [_, .., '/'])
            )
                is { } wrong
            ? throw CliException.Usage($"'{wrong}' is not a valid path: it must start with a slash and must not end with one.")
            : call.Value(To) ?? call.Value(From) ?? "/";
    }

    private static async Task<SourceTree> ReadFileAsync(Invocation call)
    {
        await using Stream input = call.Arguments.GetValue(File)?.OpenRead() ?? call.Terminal.OpenInput();
        return new SourceTree(await ZNodeExport.ReadAsync(input, call.Stop), 0, 0);
    }

    private static async Task<SourceTree> ReadZooKeeperAsync(Invocation call, string servers, ProgressLine progress)
    {
        await using ZooKeeperConnection connection = await ZooKeeperConnection.OpenAsync(
            ZooKeeperAddress.ParseList(servers),
            call.Value(Auth),
            call.Terminal.Time,
            call.Stop
        );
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
