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
        AlterConfigsBody changes = ChangesOf(proposal, partitioning);
        if (proposal.Schema is { } schema)
        {
            // The schema must be there before the first row, but must not be left over if the table is refused.
            await api.SendAsync(alter, ApiClient.Json(changes with { ValidateOnly = true }), stop);
            await RegisterAsync(api, proposal, schema, stop);
        }
        await api.SendAsync(alter, ApiClient.Json(changes), stop);
    }

    public static AlterConfigsBody ChangesOf(TableProposal proposal, string? partitioning)
    {
        ConfigOperationBody[] configs =
        [
            new(Mode, proposal.Mode),
            new($"{Mode}.decode", "true"),
            new($"{Mode}.partitioning", partitioning),
        ];
        return new(Array.FindAll(configs, each => each.Value is not null));
    }

    private static async Task RegisterAsync(ApiClient api, TableProposal proposal, string schema, CancellationToken stop)
    {
        var subject = new SchemaSubject(api, proposal.Subject, stop);
        // After a team's own schema, the registry compares it with the last inferred version, and calls a new property incompatible.
        bool liftsCheck =
            proposal.HasSubject
            && await subject.CheckAsync("JSON", schema, []) is [_, ..]
            && (await api.SendAsync(subject.Describe(), stop)).Subject.IsInferred
            && await api.FindAsync(RegistryApi.OfSilo.Config(proposal.Subject), stop) is null;
        await subject.ConfigureAsync(liftsCheck ? "NONE" : null, mode: null);
        try
        {
            await subject.RegisterAsync("JSON", schema, []);
        }
        finally
        {
            await (
                liftsCheck ? api.SendAsync(RegistryApi.OfSilo.ResetConfig(proposal.Subject), CancellationToken.None) : Task.CompletedTask
            );
        }
    }
}
