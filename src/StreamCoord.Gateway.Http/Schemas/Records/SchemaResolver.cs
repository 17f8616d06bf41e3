using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>Finds or registers the schemas of one produce request, with its caller's rights.</summary>
internal sealed class SchemaResolver(HttpContext context, string topic)
{
    private const int InvalidSchemaCode = 42205;
    private const int SerializationCode = 42207;
    private const int KnownMax = 16;

    private readonly Dictionary<SchemaChoice, RecordEncoder> _known = [];

    public async ValueTask<RecordEncoders> ResolveAsync(SchemaChoice? key, SchemaChoice? value) =>
        new(key is null ? null : await ResolveAsync(key), value is null ? null : await ResolveAsync(value));

    private static RequestException Refusal(int code, string detail) =>
        new(GatewayErrors.Unprocessable(detail) with { ConfluentCode = code });

    public async ValueTask<RecordEncoder> ResolveAsync(SchemaChoice choice)
    {
        if (_known.TryGetValue(choice, out RecordEncoder? known))
        {
            return known;
        }
        if (_known.Count == KnownMax)
        {
            _known.Clear();
        }
        try
        {
            return _known[choice] = await LookUpAsync(choice);
        }
        catch (Exception refusal) when (refusal is SchemaException or RegistryException { Error: RegistryError.InvalidSchema })
        {
            throw Refusal(InvalidSchemaCode, refusal.Message);
        }
        catch (RegistryException refusal)
        {
            throw refusal.Status >= StatusCodes.Status500InternalServerError
                ? new RequestException(GatewayErrors.Unavailable(refusal.Message))
            : choice == new SchemaChoice(choice.IsKey)
                ? new RequestException(
                    GatewayErrors.Unprocessable($"{refusal.Message} Register a schema, or send data of a 'type' that needs none.")
                )
            : Refusal(SerializationCode, $"Error serializing message. {refusal.Message}");
        }
    }

    private async Task<RecordEncoder> LookUpAsync(SchemaChoice choice)
    {
        RegistryServices services = context.RequestServices.GetService<RegistryServices>()
            ?? throw new RequestException(
                GatewayErrors.Unprocessable(
                    "AVRO, JSONSCHEMA, PROTOBUF and data without a 'type' need a schema registry. This host has none."
                )
            );
        SchemaParser parser = services.Registry.Parser;
        (RegistryState state, bool isCurrent) = await services.Registry.TrySyncAsync();
        SchemaVersion version;
        try
        {
            version =
                choice.Text is not null ? await RegisterAsync(services, state, choice)
                : choice.Id is { } id ? FindById(parser, state, choice, new SchemaId(id, null))
                : state.Get(Readable(state.Locate(SubjectOf(state, choice, null))), choice.Version ?? RegistryQueries.Latest);
        }
        catch (RegistryException miss) when (!isCurrent && miss.Status == StatusCodes.Status404NotFound)
        {
            throw new RequestException(GatewayErrors.Unavailable("The schema registry is unavailable. Retry the request."));
        }
        return choice.Type is { } type && type != version.Type
            ? throw new SchemaException(
                $"Schema {version.Id} has the type {SchemaChoice.NameOf(version.Type)}, not {SchemaChoice.NameOf(type)}."
            )
            : new RecordEncoder(version, parser.Parse(state, version));
    }

    private SchemaVersion FindById(SchemaParser parser, RegistryState state, SchemaChoice choice, SchemaId id)
    {
        IReadOnlyList<SchemaVersion> all = id.FindAll(state);
        SchemaVersion? any = all.FirstOrDefault(version => context.MayRead(version.Subject));
        string subject = SubjectOf(state, choice, any is null ? null : parser.Parse(state, any).Name);
        SchemaVersion found = id.FindIn(state, subject)
            ?? (choice is { Subject: null, Strategy: null } ? any : null)
            ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema {id} not found in subject '{subject}'.");
        Readable(found.Subject);
        return found;
    }

    private async Task<SchemaVersion> RegisterAsync(RegistryServices services, RegistryState state, SchemaChoice choice)
    {
        (SchemaParser parser, SchemaType type) = (services.Registry.Parser, choice.Type!.Value);
        var request = new SchemaRequest(choice.Text, type.Name());
        using ParserMemory? memory = await ParserMemory.TakeAsync(context, parser, state, choice.Subject ?? topic, request);
        string? name = choice.Strategy is null
            ? null
            : parser.ParseNew(state, new SchemaVersion("", 0, 0, Encoding.UTF8.GetBytes(choice.Text!), type), isStrict: false).Name;
        string subject = context.RequireSubject(AclOperation.Write, SubjectOf(state, choice, name));
        var register = new Register(subject, request);
        if (register.FindRegistered(state, parser) is { } registered)
        {
            return registered;
        }
        Outcome outcome = await services.WriteAsync(register, "Registered", done =>
            $"version={done.Registered!.Version} id={done.Registered.Id}"
        );
        return outcome.Registered!;
    }

    private string Readable(string subject) => context.RequireSubject(AclOperation.Read, subject);

    private string SubjectOf(RegistryState state, SchemaChoice choice, string? recordName) =>
        state.FollowAlias(
            SubjectNames.Qualify(choice.Subject ?? choice.Strategy.GetValueOrDefault().SubjectOf(topic, choice.IsKey, recordName))
        );
}
