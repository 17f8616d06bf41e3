namespace StreamCoord.Silo.Options;

/// <summary>How to reach an Azure storage account. Immutable. Not a record, which would print the key.</summary>
internal sealed class AzureSettings
{
    /// <summary>
    /// <c>Backup:Azure:ConnectionString</c>: the account, with its key or a SAS; otherwise AZURE_STORAGE_CONNECTION_STRING.
    /// </summary>
    public string? ConnectionString { get; init; }

    /// <summary><c>Backup:Azure:Identity</c>: signs in as the machine or the pod, in place of a connection string.</summary>
    public AzureIdentity Identity { get; init; }

    /// <summary><c>Backup:Azure:Endpoint</c>: the account's blob service, which an identity needs.</summary>
    public string? Endpoint { get; init; }

    /// <summary>Reads the values without checking that they are complete.</summary>
    public static AzureSettings Read(SettingsReader settings) =>
        new()
        {
            ConnectionString = (
                settings.Text("Backup:Azure:ConnectionString") ?? Environment.GetEnvironmentVariable("AZURE_STORAGE_CONNECTION_STRING")
            )?.Trim(),
            Identity = settings.Choice("Backup:Azure:Identity", AzureIdentity.None),
            Endpoint = settings.Text("Backup:Azure:Endpoint", accepted: "an https:// URL"),
        };
}

/// <summary>The kinds of identity in Microsoft Entra ID with which a silo can sign in.</summary>
internal enum AzureIdentity
{
    None,
    Managed,
    Workload,
}
