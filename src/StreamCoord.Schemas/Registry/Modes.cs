namespace StreamCoord.Schemas.Registry;

/// <summary>What a subject or scope permits.</summary>
internal static class Modes
{
    public const string ReadWrite = "READWRITE";
    public const string ReadOnly = "READONLY";

    /// <summary>Read-only, even for subjects with a mode of their own.</summary>
    public const string ReadOnlyOverride = "READONLY_OVERRIDE";

    /// <summary>Registrations bring their ids and are not checked for compatibility.</summary>
    public const string Import = "IMPORT";

    public static string Parse(string? text) =>
        text?.ToUpperInvariant() is (ReadWrite or ReadOnly or ReadOnlyOverride or Import) and var mode
            ? mode
            : throw new RegistryException(
                RegistryError.InvalidMode,
                $"Invalid mode '{text}'. Use {ReadWrite}, {ReadOnly}, {ReadOnlyOverride} or {Import}."
            );

    public static string ModeOf(this RegistryState state, string subject)
    {
        string[] modes = [.. SubjectNames.ScopesOf(subject).Select(scope => state.Modes.GetValueOrDefault(scope)).OfType<string>()];
        return modes.Contains(ReadOnlyOverride) ? ReadOnlyOverride : modes.FirstOrDefault(ReadWrite);
    }

    public static void RequireWritable(this RegistryState state, string subject)
    {
        if (state.ModeOf(subject) is not (ReadWrite or Import))
        {
            throw new RegistryException(RegistryError.NotPermitted, $"Subject '{subject}' is in read-only mode. Change it with PUT /mode.");
        }
    }
}
