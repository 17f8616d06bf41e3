using System.Text.Json;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Writing;

/// <summary>Updates a config and returns the result. Without fields, deletes the config and returns what it was.</summary>
internal sealed record SetConfig(string Subject, Dictionary<string, JsonElement>? Fields) : Command(Subject)
{
    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        SubjectNames.Check(Subject, mayBeGlobal: true);
        SubjectConfig? present = state.Configs.GetValueOrDefault(Subject);
        if (Fields is null && present is null && Subject != SubjectNames.DefaultScope)
        {
            throw RegistryException.NoSubject(Subject);
        }
        SubjectConfig? next = Fields is null ? null : (present ?? new SubjectConfig()).Update(Fields);
        state.RequireWritable(Subject);
        records.Add(RegistryRecord.OfConfig(Subject, next));
        return new Outcome(
            Config: next
                ?? (present ?? new SubjectConfig()) with
                {
                    CompatibilityLevel = state.ConfigOf(Subject, parser.Options).CompatibilityLevel,
                }
        );
    }
}
