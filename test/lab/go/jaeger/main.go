// Command jaeger is the part of Jaeger that a lab needs: the OTLP receiver, the storage in memory and the HTTP query API.
// Jaeger's own programs link every storage backend, and are compiled from four times as many packages.
package main

import (
	"context"
	"flag"
	"log"
	"net/http"

	"github.com/gorilla/mux"
	"github.com/jaegertracing/jaeger/cmd/query/app/apiv3"
	"github.com/jaegertracing/jaeger/cmd/query/app/querysvc/v2/querysvc"
	limits "github.com/jaegertracing/jaeger/internal/storage/v1/memory"
	"github.com/jaegertracing/jaeger/internal/storage/v2/memory"
	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/receiver"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
	metrics "go.opentelemetry.io/otel/metric/noop"
	traces "go.opentelemetry.io/otel/trace/noop"
	"go.uber.org/zap"
)

type host struct{}

func (host) GetExtensions() map[component.ID]component.Component { return nil }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	grpcAddress := flag.String("grpc", "127.0.0.1:4317", "address for OTLP over gRPC")
	httpAddress := flag.String("http", "127.0.0.1:4318", "address for OTLP over HTTP")
	queryAddress := flag.String("query", "127.0.0.1:16686", "address for /api/v3")
	flag.Parse()

	ctx, logger, tracer := context.Background(), must(zap.NewProduction()), traces.NewTracerProvider()
	store := must(memory.NewStore(limits.Configuration{MaxTraces: 10_000}))

	factory := otlpreceiver.NewFactory()
	config := factory.CreateDefaultConfig().(*otlpreceiver.Config)
	config.GRPC.GetOrInsertDefault().NetAddr.Endpoint = *grpcAddress
	config.HTTP.GetOrInsertDefault().ServerConfig.Endpoint = *httpAddress
	telemetry := component.TelemetrySettings{Logger: logger, TracerProvider: tracer, MeterProvider: metrics.NewMeterProvider()}
	settings := receiver.Settings{ID: component.NewID(factory.Type()), TelemetrySettings: telemetry}
	otlp := must(factory.CreateTraces(ctx, settings, config, must(consumer.NewTraces(store.WriteTraces))))
	if err := otlp.Start(ctx, host{}); err != nil {
		log.Fatal(err)
	}

	router := mux.NewRouter()
	service := querysvc.NewQueryService(store, store, querysvc.QueryServiceOptions{})
	(&apiv3.HTTPGateway{QueryService: service, Logger: logger, Tracer: tracer}).RegisterRoutes(router)
	log.Fatal(http.ListenAndServe(*queryAddress, router))
}
