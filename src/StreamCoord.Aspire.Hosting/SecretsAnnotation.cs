namespace Aspire.Hosting.ApplicationModel;

/// <summary>Marks a secure silo, and has what its clients need.</summary>
internal sealed record SecretsAnnotation(string CaPath, ParameterResource Password) : IResourceAnnotation
{
    public IEnumerable<KeyValuePair<string, ReferenceExpression>> ConnectionProperties =>
        [
            new("CaPath", ReferenceExpression.Create($"{CaPath}")),
            new("Username", ReferenceExpression.Create($"admin")),
            new("Password", ReferenceExpression.Create($"{Password}")),
        ];
}
