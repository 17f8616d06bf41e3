namespace StreamCoord.Schemas.Registry;

/// <summary>A refusal with the <c>error_code</c> that registry clients expect.</summary>
internal sealed class RegistryException(RegistryError error, string message, Exception? cause = null) : Exception(message, cause)
{
    public RegistryError Error => error;

    public int Status => (int)error / 100;

    public static RegistryException NoSubject(string subject) => new(RegistryError.SubjectNotFound, $"Subject '{subject}' not found.");

    public static RegistryException InvalidSchema(string reason) => new(RegistryError.InvalidSchema, $"Invalid schema: {reason}");
}

/// <summary>Each value is the HTTP status and two more digits.</summary>
internal enum RegistryError
{
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    NoSubjectConfig = 40408,
    NoSubjectMode = 40409,
    Incompatible = 40901,

    /// <summary>The <see cref="ChangeTickets.Refusal"/>. Only silos see it.</summary>
    NoTicket = 40999,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidCompatibility = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    Referenced = 42206,
    InvalidSubject = 42208,
    SchemaTooLarge = 42209,
    InvalidRuleSet = 42210,
    ContextNotEmpty = 42211,
    StoreFailed = 50001,
    Timeout = 50002,
    ForwardingFailed = 50003,
    NoLeader = 50004,
}
