using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>Confluent's names for the operations on subjects.</summary>
internal static class SubjectOperations
{
    /// <summary>Returns null for any other word. Refuses a name that does not fit the resource.</summary>
    public static AclOperation? TryRead(string? word, string? resourceType, string? resourceName)
    {
        AclOperation? operation = word?.ToUpperInvariant() switch
        {
            "SUBJECT_READ" or "GLOBAL_READ" or "GLOBAL_SUBJECTS_READ" => AclOperation.Read,
            "SUBJECT_WRITE" => AclOperation.Write,
            "SUBJECT_DELETE" => AclOperation.Delete,
            "SUBJECT_COMPATIBILITY_READ" or "GLOBAL_COMPATIBILITY_READ" => AclOperation.DescribeConfigs,
            "SUBJECT_COMPATIBILITY_WRITE" or "GLOBAL_COMPATIBILITY_WRITE" => AclOperation.AlterConfigs,
            _ => null,
        };
        return operation is null ? null
            : AclWords.TryRead<AclResourceType>(resourceType ?? "") != AclResourceType.Subject ? throw Needs("the resource type SUBJECT")
            : word!.StartsWith("GLOBAL", StringComparison.OrdinalIgnoreCase) && resourceName != AclPattern.GlobalSubject
                ? throw Needs($"the subject {AclPattern.GlobalSubject}")
            : operation;

        RequestException Needs(string what) => new(GatewayErrors.InvalidRequest($"The operation {word} needs {what}."));
    }
}
