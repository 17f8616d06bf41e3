using System.Text.Json.Nodes;
using StreamCoord.Api.Models;

namespace StreamCoord.Api;

/// <summary>Carries out a proposal for a table, with the caller's own permissions on the subject and the topic.</summary>
internal static class TableCreation
{
    private const string Mode = "streamcoord.table";

    /// <summary>After a failure, a new proposal continues where this one stopped.</summary>
    public static async Task ApplyAsync(ApiClient api, string topic, TableProposal proposal, string? partitioning, CancellationToken stop)
    {
        ApiRoute alter = (await api.FindClusterAsync(stop)).AlterTopicConfigs(topic);
        JsonObject changes = ChangesOf(proposal, partitioning);
        if (proposal.Schema is { } schema)
        {
            // The schema must be there before the first row, but must not be left over if the table is refused.
            JsonNode check = changes.DeepClone();
            check["validate_only"] = true;
            await api.SendAsync(alter, ApiClient.Json(check), stop);
            var subject = new SchemaSubject(api, proposal.Subject, stop);
            // The registry calls a new property incompatible, and a producer may later bring its own schema.
            bool isConfigured = proposal.HasSubject || await api.FindAsync(RegistryApi.OfSilo.Config(proposal.Subject), stop) is not null;
            await subject.ConfigureAsync(isConfigured ? null : "NONE", mode: null);
            await subject.RegisterAsync("JSON", schema, []);
        }
        await api.SendAsync(alter, ApiClient.Json(changes), stop);
    }

    public static JsonObject ChangesOf(TableProposal proposal, string? partitioning)
    {
        (string Name, string? Value)[] configs =
        [
            (Mode, proposal.Mode),
            ($"{Mode}.decode", "true"),
            ($"{Mode}.partitioning", partitioning),
        ];
        return new()
        {
            ["data"] = new JsonArray([
                .. configs
                    .Where(each => each.Value is not null)
                    .Select(each => new JsonObject { ["name"] = each.Name, ["value"] = each.Value }),
            ]),
        };
    }
}
