using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Elects a leader for a partition that has lost all its in-sync replicas.</summary>
internal static class UncleanElectionCommand
{
    private const string Proceed = "Repeat the command with --accept-loss to proceed.";

    private static readonly Argument<string?> Topic = new("topic") { Arity = ArgumentArity.ZeroOrOne, Description = "The topic's name." };
    private static readonly Argument<int?> Partition = new("partition")
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = "The partition's number.",
    };
    private static readonly Option<bool> All = new("--all") { Description = "Every partition that needs it, including internal ones." };
    private static readonly Option<bool> AcceptLoss = new("--accept-loss") { Description = "Run the election and accept the data loss." };

    public static Command Create() =>
        new(
            "elect-unclean",
            "Last resort if a partition waits for replicas that are lost: elect the most recent one that runs. "
                + "Without --accept-loss, only reports the loss."
        )
        {
            Topic,
            Partition,
            All,
            AcceptLoss,
        };

    public static Task<int> RunAsync(Invocation call) =>
        (call.Value(Topic), call.Value(Partition), call.Value(All)) switch
        {
            ({ } topic, { } partition, false) => ElectAsync(call, topic, partition),
            (null, null, true) => ElectAllAsync(call),
            _ => throw new CliException(ExitCodes.Usage, "Give either a topic and a partition, or --all."),
        };

    private static async Task<int> ElectAsync(Invocation call, string topic, int partition)
    {
        UncleanElectionResult reply = await call.SendAsync(TopicApi.ElectUnclean(topic, partition, call.Value(AcceptLoss)));
        call.Print(reply, call.Value(AcceptLoss) ? reply.Message : $"{reply.Message} {Proceed}");
        return ExitCodes.Done;
    }

    private static async Task<int> ElectAllAsync(Invocation call)
    {
        IReadOnlyList<PartitionElection> all = (await call.SendAsync(TopicApi.ElectAllUnclean(call.Value(AcceptLoss)))).Items;
        string[] last =
            all is [] ? ["No partition needs an unclean election."]
            : call.Value(AcceptLoss) ? []
            : [Proceed];
        call.Print(all, [.. all.Select(each => $"{each.Topic}-{each.Partition}: {each.Message}"), .. last]);
        return all.Any(each => each.IsRefused) ? ExitCodes.Refused : ExitCodes.Done;
    }
}
