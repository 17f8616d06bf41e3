using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Options;
using StreamCoord.Events;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>What the registry's routes need from the silo.</summary>
internal sealed record RegistryServices(
    ISchemaRegistry Registry,
    ClusterIdentity Identity,
    IOptions<HttpGatewayOptions> Options,
    IEventLog? Events = null
)
{
    /// <summary>Runs a command, and records it in the audit trail.</summary>
    public async Task<Outcome> WriteAsync(Command command, string action, Func<Outcome, string?> describe)
    {
        if (Options.Value.ReadOnly)
        {
            RequestException.Throw(GatewayErrors.ReadOnly());
        }
        Outcome outcome = await Registry.WriteAsync(command);
        Events?.Changed(action, SubjectKinds.Schema, command.Subject, after: describe(outcome));
        return outcome;
    }
}

/// <summary>One request to the registry: its path, parameters and body, and its access to the store.</summary>
internal sealed class RegistryCall
{
    public RegistryCall(HttpContext http, RegistryServices services)
    {
        (Http, Services) = (http, services);
        string[] path = Array.ConvertAll(
            RequestTarget.Path(http).ToString().Split('/', StringSplitOptions.RemoveEmptyEntries),
            Uri.UnescapeDataString
        );
        (Context, Path) = path is ["contexts", var context, _, ..] ? (SubjectNames.ParseContext(context), path[2..]) : (null, path);
    }

    public HttpContext Http { get; }

    public RegistryServices Services { get; }

    /// <summary>The decoded segments after any context prefix.</summary>
    public string[] Path { get; }

    /// <summary>The context of the path's prefix, or null.</summary>
    public string? Context { get; }

    public SchemaParser Parser => Services.Registry.Parser;

    public bool IncludesDeleted => Flag("deleted");

    public string? Text(string name) =>
        Http.Request.QueryString.HasValue && Http.Request.Query[name] is [{ Length: > 0 } text, ..] ? text : null;

    public bool Flag(string name) => bool.TrueString.Equals(Text(name), StringComparison.OrdinalIgnoreCase);

    public string Qualify(string subject) => SubjectNames.Qualify(subject, Context ?? SubjectNames.DefaultContext);

    /// <summary>The <c>subjectPrefix</c> parameter, within the path's context.</summary>
    public string Prefix(string byDefault)
    {
        string prefix = Text("subjectPrefix") ?? byDefault;
        return Context is null
            ? prefix
            : Qualify(
                prefix.StartsWith(SubjectNames.AnyContext, StringComparison.Ordinal) ? prefix[SubjectNames.AnyContext.Length..] : prefix
            );
    }

    public int Version(int segment) =>
        Path[segment].Equals("latest", StringComparison.OrdinalIgnoreCase) ? RegistryQueries.Latest
        : int.TryParse(Path[segment], CultureInfo.InvariantCulture, out int version) && version is > 0 or RegistryQueries.Latest ? version
        : throw new RegistryException(
            RegistryError.InvalidVersion,
            $"The version '{Path[segment]}' is invalid. Use 'latest' or a number from 1 to {int.MaxValue}."
        );

    /// <summary>Applies the <c>deleted</c> and <c>deletedOnly</c> parameters.</summary>
    public bool Lists(bool isDeleted) => Flag("deletedOnly") ? isDeleted : !isDeleted || IncludesDeleted;

    public IEnumerable<T> Page<T>(IEnumerable<T> items, int limitMax = int.MaxValue) =>
        items.Skip(Number("offset")).Take(Number("limit") is > 0 and var limit ? Math.Min(limit, limitMax) : limitMax);

    public async Task<T> ReadBodyAsync<T>(JsonTypeInfo<T> type)
    {
        if (
            Http.Request.ContentType is { Length: > 0 } text
            && MediaTypes.TypeOf(text) is not "application/octet-stream" and var given
            && !RegistryFormat.Types.Contains(given)
        )
        {
            RequestException.Throw(GatewayErrors.UnsupportedMediaType($"The content type is '{text}'; use {RegistryFormat.Types[0]}."));
        }
        return (
            Http.Request.ContentLength == 0 ? default : await JsonSerializer.DeserializeAsync(Http.Request.Body, type, Http.RequestAborted)
        ) ?? throw new RequestException(GatewayErrors.Unprocessable("The request's body is empty; expected a JSON object."));
    }

    /// <summary>Answers from the current state. While the topic has no leader, the copy in memory answers what it can find.</summary>
    public async Task ReadAsync(Func<RegistryState, Task> answer)
    {
        (RegistryState state, bool isCurrent) = await Services.Registry.TrySyncAsync();
        try
        {
            await answer(state);
        }
        catch (Exception miss) when (!isCurrent && miss is SchemaException or RegistryException { Status: StatusCodes.Status404NotFound })
        {
            await answer(await Services.Registry.SyncAsync());
        }
    }

    public Task<Outcome> WriteAsync(Command command, string action, Func<Outcome, string?> describe) =>
        Services.WriteAsync(command, action, describe);

    private int Number(string name) =>
        int.TryParse(Text(name) ?? "0", CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new RequestException(GatewayErrors.InvalidRequest($"The parameter '{name}' must be a whole number."));
}
