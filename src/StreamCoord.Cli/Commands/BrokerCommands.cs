using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The subcommands of <c>cluster</c> for a broker's configuration and for moving replicas.</summary>
internal static class BrokerCommands
{
    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "name=value; an empty value restores the default. Repeatable.",
    };

    private static readonly Argument<int?> Broker = new("broker")
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = "The broker's id. Without it, the defaults of all brokers.",
    };

    public static (Command, CommandLine.CommandAction)[] All() =>
        [
            (
                new Command("config", "Show or change the configuration of a broker, or of all.") { Broker, Set, LossConfirmation.Yes },
                call => ConfigureAsync(call, call.Value(Broker))
            ),
            (new Command("reassignments", "List the replicas that are being moved."), ListMovesAsync),
        ];

    private static async Task<int> ConfigureAsync(Invocation call, int? broker)
    {
        KeyValuePair<string, string>[] pairs = [.. Pairs.Parse(call.Value(Set), Set.Name)];
        if (pairs.Length > 0)
        {
            ConfigOperationBody[] changes =
            [
                .. pairs.Select(pair => LossConfirmation.Change(pair.Key, pair.Value is "" ? null : pair.Value)),
            ];
            await LossConfirmation.RequireAsync(call, BrokerApi.PreviewConfigs(), new AlterConfigsBody(changes));
        }
        V3Api v3 = await call.FindClusterAsync();
        V3ConfigApi configs = broker is null ? v3.BrokerDefaults() : v3.BrokerConfigs($"{broker}");
        foreach ((string name, string value) in pairs)
        {
            await (
                value is ""
                    ? call.SendAsync(configs.Reset(name))
                    : call.SendAsync(configs.Set(name), ApiClient.Json(new ConfigValueBody(value)))
            );
        }
        return await call.ShowAsync(configs.List(), list => list.Data.Select(config => $"{config.Name}={config.Value}"));
    }

    private static async Task<int> ListMovesAsync(Invocation call) =>
        await call.ShowAsync((await call.FindClusterAsync()).Reassignments(), list =>
            list.Data.Select(Describe).DefaultIfEmpty("No replica is being moved.")
        );

    private static string Describe(KafkaReassignment move) =>
        $"{move.TopicName}-{move.PartitionId}: adding [{string.Join(',', move.AddingReplicas)}], "
        + $"removing [{string.Join(',', move.RemovingReplicas)}]";
}
