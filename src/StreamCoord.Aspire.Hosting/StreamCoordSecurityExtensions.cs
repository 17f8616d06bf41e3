using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Logins;

namespace Aspire.Hosting;

/// <summary>Secures a StreamCoord resource.</summary>
public static class StreamCoordSecurityExtensions
{
    private const string Authority = "ca.pem";
    private const string Password = "admin.password";
    private const string ContainerFolder = "secrets";
    private const int ImageUser = 1654;

    private static readonly string[] Files = [Authority, "ca.key", Password];

    /// <summary>Starts the silo with <c>--secure</c>. Resources that reference it get its CA and the administrator's login.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="secrets">The directory of <c>streamcoord security init</c>, absolute or relative to the app host's directory.</param>
    /// <exception cref="FileNotFoundException">The directory lacks a file.</exception>
    /// <exception cref="NotSupportedException">The container is being published.</exception>
    public static IResourceBuilder<T> WithSecurity<T>(this IResourceBuilder<T> builder, string secrets = "secrets")
        where T : IStreamCoordResource
    {
        IDistributedApplicationBuilder app = builder.ApplicationBuilder;
        string directory = Path.GetFullPath(secrets, app.AppHostDirectory);
        // The attributes of a missing file are -1. Any other error is thrown.
        if (Files.FirstOrDefault(name => (int)new FileInfo(Path.Combine(directory, name)).Attributes == -1) is { } missing)
        {
            throw new FileNotFoundException($"'{directory}' has no {missing}. Create that directory with 'streamcoord security init'.");
        }
        string authority = Path.Combine(directory, Authority);
        foreach (HealthCheckAnnotation check in builder.Resource.Annotations.OfType<HealthCheckAnnotation>())
        {
            // Aspire names the HTTP client of a health check after its key.
            app.Services.AddHttpClient(check.Key)
                .ConfigurePrimaryHttpMessageHandler(() =>
                    new SocketsHttpHandler { SslOptions = CertificateTrust.Load(authority).Apply(new()) }
                );
        }
        builder.WithSetting("Security:Enabled", "true").WithSetting("Security:Directory", directory);
        if (builder.Resource is StreamCoordResource container)
        {
            Supply(app.CreateResourceBuilder(container), directory);
        }
        var password = new ParameterResource(
            $"{builder.Resource.Name}-password",
            _ => File.ReadAllText(Path.Combine(directory, Password)).Trim(),
            secret: true
        );
        return builder
            .WithEndpoint(SiloEndpoints.Http, endpoint => endpoint.UriScheme = Uri.UriSchemeHttps)
            .WithAnnotation(new SecretsAnnotation(authority, password), ResourceAnnotationMutationBehavior.Replace);
    }

    // The files are copied, because the image's user could not read them through a mount.
    private static void Supply(IResourceBuilder<StreamCoordResource> container, string directory)
    {
        if (container.Resource.IsPublished)
        {
            throw new NotSupportedException(
                $"'{container.Resource.Name}' cannot be published with WithSecurity, because the output would contain the CA's key. "
                    + "Deploy it with the Helm chart or with Compose."
            );
        }
        IEnumerable<ContainerFile> files = Files.Select(name => new ContainerFile
        {
            Name = name,
            SourcePath = Path.Combine(directory, name),
            Mode = UnixFileMode.UserRead,
        });
        container
            .WithContainerFiles("/", [new ContainerDirectory { Name = ContainerFolder, Entries = files }], defaultOwner: ImageUser)
            .WithSetting("Security:Directory", $"/{ContainerFolder}")
            .WithSetting("Kafka:ListenerSecurityProtocolMap", "PLAINTEXT:SASL_SSL,INTERNAL:SASL_SSL");
    }
}
