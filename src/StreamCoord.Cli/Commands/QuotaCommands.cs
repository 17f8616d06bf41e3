using System.CommandLine;
using System.Globalization;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Configuration;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord quotas</c>.</summary>
internal static class QuotaCommands
{
    private const string Default = "<default>";

    private static readonly Argument<string[]> Limits = new("limits")
    {
        Description = "Such as producer_byte_rate=1MB. An empty value removes the limit.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<string?> Principal = new("--principal") { Description = $"A user, Role:NAME, or {Default}." };
    private static readonly Option<string?> ClientId = new("--client-id") { Description = $"A client id, or {Default}." };
    private static readonly Option<string?> Address = new("--ip") { Description = $"A client address, or {Default}." };

    public static CommandGroup All() =>
        new(
            "quotas",
            "Limits for users, client ids and addresses.",
            [
                (new Command("list", "List the quotas."), ListAsync),
                (new Command("set", "Set or remove limits.") { Limits, Principal, ClientId, Address }, SetAsync),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        List<Quota> quotas = await call.ListAllAsync(AccessApi.Quotas());
        var columns = new Columns("USER", "CLIENT-ID", "IP", "LIMITS");
        foreach (Quota quota in quotas)
        {
            string limits = string.Join(',', quota.Limits.Select(limit => FormattableString.Invariant($"{limit.Key}={limit.Value}")));
            columns.Add([.. new[] { quota.User, quota.ClientId, quota.Ip }.Select(name => name is "" ? Default : name), limits]);
        }
        call.Print(quotas, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> SetAsync(Invocation call)
    {
        Dictionary<string, double?> limits = [];
        foreach ((string name, string text) in Pairs.Parse(call.Value(Limits), "A limit"))
        {
            limits[name] =
                text is "" ? null
                : double.TryParse(Units.Expand(name, text), CultureInfo.InvariantCulture, out double limit) && double.IsFinite(limit)
                    ? limit
                : throw CliException.Usage($"The limit '{text}' of {name} is not a number.");
        }
        var quota = new Quota(NameOf(Principal), NameOf(ClientId), NameOf(Address), limits);
        await call.SendAsync(AccessApi.SetQuota(), ApiClient.Json(quota));
        call.Print(quota, "Changed the quota.");
        return ExitCodes.Done;

        string? NameOf(Option<string?> option) => call.Value(option) is var name && name == Default ? "" : name;
    }
}
