namespace StreamCoord.Silo;

/// <summary>The silo cannot start with this configuration. The one-line message gives the cause and the fix.</summary>
public sealed class StartRefusedException(string message) : Exception(message);
