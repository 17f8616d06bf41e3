using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-delegation-tokens.</summary>
internal static class TokenCommands
{
    private static readonly Argument<string> Id = new("id") { Description = "The token's id." };
    private static readonly Option<string?> Owner = new("--owner") { Description = "The user that it logs in as. Default: you." };
    private static readonly Option<string[]> Renewers = new("--renewer") { Description = "Another user who may renew it. Repeatable." };
    private static readonly Option<long?> Lifetime = Flags.Duration(
        "--lifetime",
        "How long renewals can keep it valid. Default: the limit."
    );

    public static CommandGroup All() =>
        new(
            "tokens",
            "Delegation tokens: temporary passwords for the Kafka clients of a job.",
            [
                (new Command("list", "List the tokens that you may see."), ListAsync),
                (new Command("create", "Create a token, and print its password.") { Owner, Renewers, Lifetime }, CreateAsync),
                (new Command("renew", "Postpone a token's expiry.") { Id }, RenewAsync),
                (new Command("revoke", "Delete a token, and disconnect its clients.") { Id }, RevokeAsync),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        List<TokenSummary> tokens = await call.ListAllAsync(AccessApi.Tokens());
        var columns = new Columns("ID", "OWNER", "REQUESTER", "RENEWERS", "EXPIRES", "RENEWABLE-UNTIL", "ROLES");
        foreach (TokenSummary token in tokens)
        {
            string renewers = string.Join(',', token.Renewers.DefaultIfEmpty("-"));
            string roles = string.Join(',', token.Roles.DefaultIfEmpty("-"));
            columns.Add(token.Id, token.Owner, token.Requester, renewers, Time(token.ExpiresAt), Time(token.RenewableUntil), roles);
        }
        call.Print(tokens, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> CreateAsync(Invocation call)
    {
        var creation = new TokenCreation(
            call.Value(Owner) is { } owner ? NameOf(owner) : null,
            [.. (call.Value(Renewers) ?? []).Select(NameOf)],
            call.Value(Lifetime)
        );
        using HttpContent body = ApiClient.Json(creation);
        CreatedToken created = await call.SendAsync(AccessApi.CreateToken(), body);
        call.Print(
            created,
            $"""
            Created a token for {created.Token.Owner}, which expires at {Time(created.Token.ExpiresAt)}. Log in with SCRAM and:
            username="{created.Token.Id}" password="{created.Password}" tokenauth="true"
            """.Split('\n')
        );
        return ExitCodes.Done;
    }

    private static async Task<int> RenewAsync(Invocation call)
    {
        TokenSummary token = await call.SendAsync(AccessApi.RenewToken(call.Value(Id)));
        call.Print(token, $"Token {token.Id} now expires at {Time(token.ExpiresAt)}.");
        return ExitCodes.Done;
    }

    private static async Task<int> RevokeAsync(Invocation call)
    {
        await call.SendAsync(AccessApi.RevokeToken(call.Value(Id)));
        call.Print(new JsonObject { ["revoked"] = call.Value(Id) }, $"Revoked token {call.Value(Id)}.");
        return ExitCodes.Done;
    }

    private static string NameOf(string user) => user.Split(':', 2) is ["User", var name] ? name : user;

    private static string Time(long timestamp) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timestamp).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}
