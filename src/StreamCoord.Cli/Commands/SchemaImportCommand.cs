using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.SchemaImport;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord schemas import</c>.</summary>
internal static class SchemaImportCommand
{
    private const string UserVariable = "STREAMCOORD_FROM_USER";
    private const string TokenVariable = "STREAMCOORD_FROM_TOKEN";

    private static readonly Option<string> From = new("--from") { Description = "The source registry's URL.", Required = true };
    private static readonly Option<string?> User = new("--from-user")
    {
        Description = $"The source's user:password. Default: {UserVariable}.",
    };
    private static readonly Option<string?> Token = new("--from-token")
    {
        Description = $"The source's bearer token. Default: {TokenVariable}.",
    };
    private static readonly Option<string?> Authorities = new("--from-cacert") { Description = "PEM file of the source's CA." };

    public static Command Create() =>
        new("import", "Copy another registry, keeping ids and versions. Repeatable.") { From, User, Token, Authorities };

    public static async Task<int> RunAsync(Invocation call)
    {
        RegistryContents source = await ReadSourceAsync(call);
        RegistryContents present = await RegistryContents.ReadAsync(call.Gateway, source.Scopes, call.Stop);
        var import = new RegistryImport(call.Gateway, source, present, call.Stop);
        int imported = await import.RunAsync();
        int kept = source.Versions.Count - imported - import.RefusedCount;
        string? mode = (string?)(await call.SendAsync(RegistryApi.Relative.Mode("")))["mode"];
        call.Print(
            new JsonObject
            {
                ["imported"] = imported,
                ["present"] = kept,
                ["mode"] = mode,
            },
            $"Versions imported: {imported}. Already present: {kept}. The registry's mode is {mode}."
        );
        import.Problems.ForEach(call.Terminal.Note);
        return import.RefusedCount == 0 ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static async Task<RegistryContents> ReadSourceAsync(Invocation call)
    {
        if (
            !Uri.TryCreate(call.Value(From)!.TrimEnd('/') + "/", UriKind.Absolute, out Uri? url)
            || url is not { Scheme: "http" or "https", UserInfo: "" }
        )
        {
            throw CliException.Usage("--from needs a URL such as http://registry:8081. Pass credentials with --from-user.");
        }
        using var source = new ApiClient(url, GatewayClient.HandlerFor(call.Value(Authorities)));
        source.Headers.Authorization =
            (call.Value(Token) ?? Environment.GetEnvironmentVariable(TokenVariable)) is { } token
                ? new AuthenticationHeaderValue("Bearer", token)
            : (call.Value(User) ?? Environment.GetEnvironmentVariable(UserVariable)) is { } user
                ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)))
            : null;
        try
        {
            return await RegistryContents.ReadAsync(source, [], call.Stop);
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException or InvalidOperationException)
        {
            throw new CliException(
                failure is HttpRequestException { StatusCode: null } ? ExitCodes.Unreachable : ExitCodes.Refused,
                $"The registry at {url} cannot be read: {CliException.SentenceOf(failure)} Check --from and its credentials."
            );
        }
    }
}
