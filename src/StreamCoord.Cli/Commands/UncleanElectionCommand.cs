using System.CommandLine;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Http;

namespace StreamCoord.Cli.Commands;

/// <summary>Elects a leader for a partition that has lost all its in-sync replicas.</summary>
internal static class UncleanElectionCommand
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic's name." };
    private static readonly Argument<int> Partition = new("partition") { Description = "The partition's number." };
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
            AcceptLoss,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        string path =
            $"/v1/topics/{GatewayClient.Escape(call.Value(Topic))}/partitions/{call.Value(Partition)}/unclean-election"
            + (call.Value(AcceptLoss) ? "?accept_loss=true" : "");
        UncleanElectionResult reply = await call.Gateway.SendAsync<UncleanElectionResult>(HttpMethod.Post, path, null, call.Stop);
        call.Print(reply, $"{reply.Message}{(call.Value(AcceptLoss) ? "" : " Repeat the command with --accept-loss to proceed.")}");
        return ExitCodes.Done;
    }
}
